#include "cluster/cluster_verbs.h"

#include <algorithm>
#include <utility>

#include "cluster/previews.h"
#include "cluster/verb_fields.h"

namespace grey::kv {
namespace {

constexpr uint64_t kAskAgainNs = 50'000'000;

}  // namespace

ClusterVerbs::ClusterVerbs(RouterShared* shared, Control* control, Scheduler* scheduler)
    : shared_(shared),
      control_(control),
      scheduler_(scheduler),
      loop_(shared->host->loop(0)),
      relay_(loop_, shared->rpc,
             [this](const VerbRequest& request, Done done) {
               control_->ask_leader([this, request, done](const ControlLeader& leader) {
                 if (topology_ && leader.node == topology_->own_number) {
                   return carry_out(request, done);
                 }
                 done(nobody_leads("the leader of the control group has just changed"));
               });
             }),
      timer_(Ref<Timer>::adopt(loop_->make_timer(this))) {}

const ControlState* ClusterVerbs::state() const {
  return topology_ && topology_->control->revision != 0 ? topology_->control.get() : nullptr;
}

void ClusterVerbs::request(VerbRequest request, Done done) {
  // The expulsion may also cut off a request in flight.
  route(request, [this, request, done = std::move(done)](Document response) {
    if (request.name == "settings" && response.http_status == 200 && timer_) {
      return catch_up(request.deadline_ns, [done, response] { done(response); });
    }
    // A leader of an older release responds to an unknown action with its jobs.
    if (is_preview(request) && fields_of(response.json).contains("jobs")) {
      return done(error_document(
          501, "not_implemented",
          "previews need version 0.4.0 or later on the control group leader; nothing was changed",
          false));
    }
    const bool cut_off = !expelled_.empty() && response.http_status >= 500;
    std::optional<Document> own = cut_off ? describe_own_removal(request) : std::nullopt;
    done(own ? std::move(*own) : std::move(response));
  });
}

// Waits briefly until this node has the latest control state, so that its status uses it.
void ClusterVerbs::catch_up(uint64_t deadline_ns, std::function<void()> done) {
  constexpr uint64_t kLongestWaitNs = 2'000'000'000;
  const uint64_t now_ns = loop_->now_ns();
  InternalCalls* calls = shared_->routers[0]->calls();
  if (deadline_ns <= now_ns || calls->stopping()) return done();
  const auto finish = [pending = std::make_shared<std::function<void()>>(std::move(done))] {
    if (*pending) std::exchange(*pending, nullptr)();
  };
  calls->after(std::min(deadline_ns - now_ns, kLongestWaitNs), finish);
  control_->writer()->change([](ControlState*) { return false; }, deadline_ns,
                             [finish](KvCode) { finish(); });
}

void ClusterVerbs::set_expelled(const std::string& why) {
  expelled_ = why;
  relay_.fail_all("this node has left the cluster");
}

void ClusterVerbs::route(const VerbRequest& request, Done done) {
  if (!expelled_.empty()) {
    return done(nobody_leads("this node has left the cluster (" + expelled_ +
                             "); send the request to a member"));
  }
  if (!timer_) return done(nobody_leads("this node is shutting down"));
  if (!state()) return ask_later(request, std::move(done));
  control_->ask_leader([this, request, done](const ControlLeader& leader) {
    if (!timer_) return done(nobody_leads("this node is shutting down"));
    if (leader.node == topology_->own_number) return carry_out(request, done);
    if (leader.node == 0) {
      return done(nobody_leads(
          "this node sees no control group leader with a quorum (if its nodes are permanently "
          "lost, see greyctl recover plan and greyctl snapshot create --consistency stale)"));
    }
    relay_.pass(leader.node, request, done);
  });
}

void ClusterVerbs::ask_later(const VerbRequest& request, Done done) {
  if (loop_->now_ns() + 2 * kAskAgainNs >= request.deadline_ns) {
    return done(nobody_leads("this node has not loaded the cluster state yet"));
  }
  early_.emplace_back(request, std::move(done));
  timer_->arm(loop_->now_ns() + kAskAgainNs);
}

void ClusterVerbs::carry_out(const VerbRequest& request, Done done) {
  if (!state()) return ask_later(request, std::move(done));
  const std::string_view name = action_name(request.name);
  if (name == "members/add") return add(request, std::move(done));
  if (name == "members/remove") return remove(request, std::move(done));
  if (name == "settings") return set(request, std::move(done));
  if (name == "finalize") return finalize(request, std::move(done));
  if (request.name == "reserved-keys/rename") return rename_keys(request, std::move(done));
  if (name == "rotate-gossip-key") return rotate_key(request, std::move(done));
  if (request.name == "split") return split(request, std::move(done));
  if (name == "jobs/cancel") return cancel(request, std::move(done));
  if (request.name == "jobs/get") return get_job(request, std::move(done));
  list_jobs(std::move(done));
}

void ClusterVerbs::begin(const std::string& subject, JobEdit edit, const VerbRequest& request,
                         Done done, JobWait wait) {
  const uint64_t deadline_ns = request.deadline_ns;
  const bool previews = is_preview(request);
  auto job = std::make_shared<uint64_t>(0);
  auto refusal = std::make_shared<std::string>();
  auto is_new = std::make_shared<bool>(false);  // in any attempt
  const auto begun = [job, refusal, is_new, previews, edit = std::move(edit)](ControlState* state) {
    const uint64_t next = state->cluster.next_job;
    refusal->clear();
    *job = edit(state, refusal.get());
    const bool began = refusal->empty() && state->cluster.next_job != next;
    *is_new = *is_new || began;
    return began && !previews;
  };
  const auto respond = [is_new, done](Document response) {
    if (!*is_new && response.http_status == 200) {
      boost::json::object fields = fields_of(response.json);
      fields["changed"] = false;
      response.json = boost::json::serialize(fields);
    }
    done(std::move(response));
  };
  const auto changed = [=, this](KvCode) {
    if (!refusal->empty()) return done(unsafe(*refusal));
    if (previews) return done(preview_document(*is_new));
    const uint64_t soon_ns = std::min(deadline_ns, loop_->now_ns() + 3 * kAskAgainNs);
    wait_for(*job, subject, wait == JobWait::until_begun ? soon_ns : deadline_ns, respond);
  };
  change(begun, deadline_ns, changed, done);
}

// `changed` comes only when it is so.
void ClusterVerbs::change(ControlWriter::Edit edit, uint64_t deadline_ns,
                          ControlWriter::Done changed, Done failed) {
  const auto answered = [this, changed = std::move(changed),
                         failed = std::move(failed)](KvCode code) {
    if (!timer_) return failed(nobody_leads("this node is shutting down"));
    if (code == KvCode::ok) {
      scheduler_->hurry();
      return changed(code);
    }
    if (code == KvCode::internal) {
      return failed(error_document(500, "internal",
                                   "nothing was changed: the cluster state would be inconsistent; "
                                   "see the control group leader's log",
                                   false));
    }
    failed(error_document(
        504, "unknown_outcome",
        "the control group did not confirm the change in time; it is safe to retry", false));
  };
  control_->writer()->change(std::move(edit), deadline_ns, answered);
}

void ClusterVerbs::wait_for(uint64_t job, const std::string& subject, uint64_t deadline_ns,
                            Done done) {
  waiters_.push_back({job, subject, deadline_ns, std::move(done)});
  timer_->arm(loop_->now_ns());
}

void ClusterVerbs::look() {
  for (auto& [early, done] : std::exchange(early_, {})) route(early, std::move(done));
  std::vector<Waiter> waiting;
  waiting.swap(waiters_);
  for (Waiter& waiter : waiting) {
    const auto job = state()->jobs.find(waiter.job);  // not yet there where this node's copy lags
    const bool known = job != state()->jobs.end();
    const bool out_of_time = waiter.deadline_ns <= loop_->now_ns() + 2 * kAskAgainNs;
    if (waiter.job == 0) {
      waiter.done({200, boost::json::serialize(describe_unseen_job(0, waiter.subject))});
    } else if (known && (out_of_time || job->second.state != JobState::running)) {
      waiter.done(describe(job->second));
    } else if (out_of_time) {
      waiter.done({200, boost::json::serialize(describe_unseen_job(waiter.job, waiter.subject))});
    } else {
      waiters_.push_back(std::move(waiter));
    }
  }
  if (!waiters_.empty()) timer_->arm(loop_->now_ns() + kAskAgainNs);
}

Document ClusterVerbs::describe(const Job& job) const {
  return {200, boost::json::serialize(describe_job(job, *state(), scheduler_->latest(),
                                                   shared_->host->clock()->wall_ms()))};
}

Document ClusterVerbs::describe_repeat(const VerbRequest& request, const Job& job) const {
  if (is_preview(request)) return preview_document(false);
  boost::json::object out = fields_of(describe(job).json);
  out["changed"] = false;
  return {200, boost::json::serialize(out)};
}

void ClusterVerbs::set_topology(const std::shared_ptr<const Topology>& topology) {
  topology_ = topology;
}

void ClusterVerbs::stop(Stopped stopped) {
  relay_.stop();
  timer_ = {};
  for (const Waiter& waiter : std::exchange(waiters_, {})) {
    waiter.done(nobody_leads("this node is shutting down"));
  }
  for (const auto& [early, done] : std::exchange(early_, {})) {
    done(nobody_leads("this node is shutting down"));
  }
  for (const Done& done : std::exchange(listings_, {})) {
    done(nobody_leads("this node is shutting down"));
  }
  stopped();
}

}  // namespace grey::kv
