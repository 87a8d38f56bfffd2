// The verbs about the cluster, as the leader of the control group carries them out. Those by which
// members come and go begin a job, or find the one that runs already, and answer with how far it
// is: asked for again and again they tell of its progress.
#ifndef GREY_SERVICE_KV_CLUSTER_VERBS_H_
#define GREY_SERVICE_KV_CLUSTER_VERBS_H_

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "admin/cluster_arguments.h"
#include "admin/data_arguments.h"
#include "admin/dispatcher.h"
#include "cluster/job_view.h"
#include "cluster/scheduler.h"
#include "control/membership.h"
#include "runtime/component.h"

namespace grey::kv {

// Everything on loop 0.
class ClusterVerbs final : public JobComponent {
 public:
  ClusterVerbs(RouterShared* shared, ActionDispatcher* actions, Scheduler* scheduler);

  void set_topology(const std::shared_ptr<const Topology>& topology) override;
  // This node has left the cluster: from now on it responds from its last control state.
  void set_expelled(const std::string& /*why*/) override { is_expelled_ = true; }

 private:
  // The response that ends a verb early; nothing if the verb can proceed.
  using Failure = std::optional<Document>;

  template <typename Arguments, typename Result>
  void serve(Result (ClusterVerbs::*handler)(const Arguments&, const ActionCall&)) {
    actions_->serve<Arguments>(&scope_, std::bind_front(handler, this));
  }

  // On the node that received the request.
  Async<Document> relay_settings(const ActionCall& call);
  Async<Document> relay_despite_own_removal(const ActionCall& call);
  // If the request asks for the job that removed this node.
  std::optional<Document> describe_own_removal(const ActionCall& call) const;
  // Responds from this node's control state, so it needs no quorum.
  Async<Document> read_settings(const action::GetSettings& arguments, const ActionCall& call);

  // On the control group's leader.
  Async<HandlerResult> add(const action::AddMember& arguments, const ActionCall& call);
  Async<HandlerResult> replace_member(const action::AddMember& arguments, const ActionCall& call);
  Async<HandlerResult> remove(const action::RemoveMember& arguments, const ActionCall& call);
  Async<Document> list_jobs(const action::ListJobs& arguments, const ActionCall& call);
  Async<Document> get_job(const action::GetJob& arguments, const ActionCall& call);
  HandlerResult cancel(const action::CancelJob& arguments, const ActionCall& call);
  Async<> await_level_of(const action::ChangeSettings& arguments, uint64_t deadline_ns);
  Async<HandlerResult> set(const action::ChangeSettings& arguments, const ActionCall& call);
  Async<HandlerResult> finalize(const action::Finalize& arguments, const ActionCall& call);
  Async<HandlerResult> rename_keys(const action::RenameReservedKeys& arguments,
                                   const ActionCall& call);
  HandlerResult rotate_key(const action::RotateGossipKey& arguments, const ActionCall& call);
  Async<HandlerResult> split(const action::Split& arguments, const ActionCall& call);

  // Waits until the scheduler has reports that are newer than this call.
  Async<Failure> refresh_reports();
  // `edit` returns the job's id, or 0 when all is as it should be; or it says why nothing is
  // changed.
  using JobEdit = std::function<uint64_t(ControlState* state, std::string* refusal)>;
  enum class JobWait { until_ended, until_begun };
  PlannedChange begin(std::string subject, JobEdit edit, const ActionCall& call,
                      JobWait wait = JobWait::until_ended);
  Async<Document> confirm_balance();
  Async<> catch_up(uint64_t deadline_ns);
  // `current`: the latest plan is newer than the request, and includes every earlier change.
  Document job_list(bool current) const;
  // Fails if current reports show a member that is older or down.
  Async<Failure> check_all_upgraded();
  // For the end of a job; 0: none was needed.
  Async<Document> wait_for(uint64_t job, std::string subject, uint64_t deadline_ns,
                           bool is_repeat = false);
  static Document shutting_down();
  const ControlState* state() const;
  boost::json::object describe(const Job& job) const;
  static Document job_document(boost::json::object job, bool is_repeat);
  // The response to a request whose work `job` has already done.
  PlannedChange describe_repeat(const Job& job) const;
  Document plan_of(const std::string& why_not, uint64_t replicas, bool force, uint32_t number,
                   const std::string& warning = "") const;
  Async<std::optional<Newcomer>> probe_if_encrypted(std::string address);
  Document plan_replacement(std::string why_not, const std::optional<Newcomer>& candidate,
                            uint64_t replicas, bool is_dead, uint32_t number) const;

  RouterShared* shared_;
  ActionDispatcher* actions_;
  Scheduler* scheduler_;
  std::shared_ptr<const Topology> topology_;
  bool is_expelled_ = false;
  SharedRounds<Document> listings_{&scope_, [this] { return confirm_balance(); }};
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_CLUSTER_VERBS_H_
