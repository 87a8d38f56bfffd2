// The verbs about the cluster, as the leader of the control group carries them out. Those by which
// members come and go begin a job, or find the one that runs already, and answer with how far it
// is: asked for again and again they tell of its progress.
#ifndef GREY_SERVICE_KV_CLUSTER_VERBS_H_
#define GREY_SERVICE_KV_CLUSTER_VERBS_H_

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "cluster/job_view.h"
#include "cluster/relay.h"
#include "cluster/scheduler.h"
#include "runtime/component.h"

namespace grey::kv {

// Everything on loop 0.
class ClusterVerbs final : public JobComponent {
 public:
  using Done = std::function<void(Document)>;
  using NodeVerb = std::function<Async<Document>(VerbRequest)>;

  ClusterVerbs(RouterShared* shared, Control* control, Scheduler* scheduler);

  void set_topology(const std::shared_ptr<const Topology>& topology) override;
  // Carries it out, or passes it to the node that leads. `done` once, by the deadline.
  void request(VerbRequest request, Done done);
  // Responds from this node's control state, so it needs no quorum.
  void get_settings(uint64_t deadline_ns, const Done& done);
  // Passes a peer's request for the action, or for its preview, to `serve`, whichever node leads.
  void serve_on_any_node(const std::string& name, NodeVerb serve);
  // This node has left the cluster: from now on it responds from its last control state.
  void set_expelled(const std::string& why) override;

 private:
  // The response that ends a verb early; nothing if the verb can proceed.
  using Failure = std::optional<Document>;

  // These two own the request, which the other steps borrow.
  Async<Document> serve_client(VerbRequest request);
  Async<Document> serve_peer(VerbRequest request);
  Async<Document> route(const VerbRequest& request);
  // If the request asks for the job that removed this node.
  std::optional<Document> describe_own_removal(const VerbRequest& request) const;
  Async<Document> carry_out(const VerbRequest& request);
  Async<Document> add(const VerbRequest& request);
  Async<Document> replace_member(const VerbRequest& request, const std::string& address,
                                 const std::string& replaced);
  // Waits until the scheduler has reports that are newer than this call.
  Async<Failure> refresh_reports();
  Async<Document> remove(const VerbRequest& request);
  // `edit` returns the job's id, or 0 when all is as it should be; or it says why nothing is
  // changed.
  using JobEdit = std::function<uint64_t(ControlState* state, std::string* refusal)>;
  enum class JobWait { until_ended, until_begun };
  Async<Document> begin(std::string subject, JobEdit edit, const VerbRequest& request,
                        JobWait wait = JobWait::until_ended);
  Async<Document> list_jobs();
  Async<Document> confirm_balance();
  Async<> catch_up(uint64_t deadline_ns);
  Async<Document> read_settings(uint64_t deadline_ns);
  // `current`: the latest plan is newer than the request, and includes every earlier change.
  Document job_list(bool current) const;
  Async<Document> get_job(const VerbRequest& request);
  Async<Document> cancel(const VerbRequest& request);
  Async<Document> set(const VerbRequest& request);
  Async<Document> finalize(const VerbRequest& request);
  Async<Document> rename_keys(const VerbRequest& request);
  // Fails if current reports show a member that is older or down.
  Async<Failure> check_all_upgraded();
  Async<Document> rotate_key(const VerbRequest& request);
  Async<Document> split(const VerbRequest& request);
  Async<Failure> change(ControlWriter::Edit edit, uint64_t deadline_ns);
  // For the end of a job; 0: none was needed.
  Async<Document> wait_for(uint64_t job, std::string subject, uint64_t deadline_ns);
  static Document shutting_down();
  const ControlState* state() const;
  Document describe(const Job& job) const;
  // The response to a request whose work `job` has already done.
  Document describe_repeat(const VerbRequest& request, const Job& job) const;
  Document plan_of(const std::string& why_not, uint64_t replicas, bool force,
                   uint32_t number) const;

  RouterShared* shared_;
  Control* control_;
  Scheduler* scheduler_;
  std::map<std::string, NodeVerb, std::less<>> node_verbs_;
  std::shared_ptr<const Topology> topology_;
  Scope relays_{&scope_};  // owns no jobs; stopping it interrupts the relayed requests
  std::string expelled_;  // why this node is no longer a member; empty while it is one
  SharedRounds<Document> listings_{&scope_, [this] { return confirm_balance(); }};
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_CLUSTER_VERBS_H_
