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
class ClusterVerbs final : public Component, private Task {
 public:
  using Done = std::function<void(Document)>;

  ClusterVerbs(RouterShared* shared, Control* control, Scheduler* scheduler);

  void set_topology(const std::shared_ptr<const Topology>& topology) override;
  // Carries it out, or passes it to the node that leads. `done` once, by the deadline.
  void request(VerbRequest request, Done done);
  // Responds from this node's control state, so it needs no quorum.
  void get_settings(uint64_t deadline_ns, const Done& done);
  // This node has left the cluster: from now on it responds from its last control state.
  void set_expelled(const std::string& why) override;
  void stop(Stopped stopped) override;

 private:
  // Somebody who waits for the end of a job.
  struct Waiter {
    uint64_t job;  // 0: none was needed
    std::string subject;
    uint64_t deadline_ns;
    Done done;
  };

  // A cluster that was just founded knows itself in a moment.
  void ask_later(const VerbRequest& request, Done done);
  void route(const VerbRequest& request, Done done);
  // If the request asks for the job that removed this node.
  std::optional<Document> describe_own_removal(const VerbRequest& request) const;
  void carry_out(const VerbRequest& request, Done done);
  void add(const VerbRequest& request, Done done);
  void replace_member(const VerbRequest& request, const std::string& address,
                      const std::string& replaced, Done done);
  // Calls `proceed` with reports that are newer than this call in the scheduler, or else `failed`.
  void with_current_reports(Done failed, std::function<void()> proceed);
  void remove(const VerbRequest& request, Done done);
  void remove_as_seen(const VerbRequest& request, Done done);
  // `edit` returns the job's id, or 0 when all is as it should be; or it says why nothing is
  // changed.
  using JobEdit = std::function<uint64_t(ControlState* state, std::string* refusal)>;
  enum class JobWait { until_ended, until_begun };
  void begin(const std::string& subject, JobEdit edit, const VerbRequest& request, Done done,
             JobWait wait = JobWait::until_ended);
  void list_jobs(Done done);
  void confirm_balance();
  void catch_up(uint64_t deadline_ns, std::function<void()> done);
  // `current`: the latest plan is newer than the request, and includes every earlier change.
  Document job_list(bool current) const;
  void get_job(const VerbRequest& request, Done done);
  void cancel(const VerbRequest& request, Done done);
  void set(const VerbRequest& request, Done done);
  void finalize(const VerbRequest& request, Done done);
  void raise_level(uint32_t level, const VerbRequest& request, Done done);
  void rename_keys(const VerbRequest& request, Done done);
  // Calls `proceed` with the level that all members support if none is older or down, or else
  // `failed`.
  void with_all_upgraded(Done failed, std::function<void(uint32_t level)> proceed);
  void rotate_key(const VerbRequest& request, Done done);
  void split(const VerbRequest& request, Done done);
  void split_as_seen(const VerbRequest& request, Done done);
  // One of the two is called.
  void change(ControlWriter::Edit edit, uint64_t deadline_ns, ControlWriter::Done changed,
              Done failed);
  void wait_for(uint64_t job, const std::string& subject, uint64_t deadline_ns, Done done);
  void run() noexcept override { look(); }
  void look();
  const ControlState* state() const;
  Document describe(const Job& job) const;
  // The response to a request whose work `job` has already done.
  Document describe_repeat(const VerbRequest& request, const Job& job) const;
  Document plan_of(const std::string& why_not, uint64_t replicas, bool force,
                   uint32_t number) const;

  RouterShared* shared_;
  Control* control_;
  Scheduler* scheduler_;
  Loop* loop_;
  std::shared_ptr<const Topology> topology_;
  Relay relay_;
  std::string expelled_;  // why this node is no longer a member; empty while it is one
  std::vector<Waiter> waiters_;
  std::vector<Done> listings_;  // wait for confirm_balance(), which runs while there are any
  std::vector<std::pair<VerbRequest, Done>> early_;  // of before the control state was known
  Ref<Timer> timer_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_CLUSTER_VERBS_H_
