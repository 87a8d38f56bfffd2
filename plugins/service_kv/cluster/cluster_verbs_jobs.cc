// The verbs about jobs and settings.
#include <algorithm>

#include "cluster/cluster_verbs.h"
#include "cluster/consensus_limits.h"
#include "cluster/document_values.h"
#include "cluster/previews.h"
#include "cluster/reserved_key_actions.h"
#include "cluster/verb_fields.h"
#include "control/gossip_keys.h"
#include "control/levels.h"
#include "control/membership.h"
#include "layout/keyspace_levels.h"
#include "split/split_job.h"

namespace grey::kv {
namespace {

namespace json = boost::json;

constexpr uint64_t kConfirmBalanceNs = 1'000'000'000;
constexpr uint64_t kConfirmSettingsNs = 1'000'000'000;

// Takes back what the job has begun; "" or why it cannot be taken back any more.
std::string take_back(ControlState* state, Job* job, uint64_t now_ms) {
  if (job->state != JobState::running) return "the job has already ended";
  const auto member = state->members.find(job->member);
  const MemberPhase phase =
      member == state->members.end() ? MemberPhase::removed : member->second.state;
  if (job->kind == JobKind::remove && phase == MemberPhase::draining) {
    // It may not have joined yet when it was asked to go.
    const bool comes = std::any_of(state->jobs.begin(), state->jobs.end(), [job](const auto& each) {
      const Job& other = each.second;
      return other.state == JobState::running && other.member == job->member &&
             (other.kind == JobKind::add || other.kind == JobKind::replace);
    });
    member->second.enter(comes ? MemberPhase::joining : MemberPhase::active, now_ms);
  } else if (job->kind == JobKind::add && phase == MemberPhase::joining) {
    // It may have joined already, and is to be emptied then before it can be added again.
    member->second.enter(MemberPhase::removed, now_ms);
  }
  if (job->kind == JobKind::replace) keep_replaced(state, *job, now_ms);
  if (job->kind == JobKind::finalize) state->cluster.next_level = 0;
  if (job->kind == JobKind::split) cancel_splits_of(state, job->id);
  if (job->kind == JobKind::rotate_key && !take_back_gossip_key(state)) {
    return "the new key is already in use";
  }
  end_job(job, JobState::cancelled, "", now_ms);
  return "";
}

Document no_such_job() {
  return error_document(404, "not_found", "no such job", false);
}

// The job that is asked about; 0: none.
uint64_t job_at(const json::object& fields) {
  const json::value* wanted = fields.if_contains("job");
  return wanted && wanted->is_int64() ? static_cast<uint64_t>(wanted->get_int64()) : 0;
}

// A count from 1 to `most`, for the reason `limit`, at `name`; false with a refusal where there is
// something else.
bool read_count(const json::object& fields, const char* name, uint32_t most, const char* limit,
                uint32_t* out, std::string* refusal) {
  const json::value* value = fields.if_contains(name);
  if (!value) return true;
  if (value->is_int64() && value->get_int64() >= 1 && value->get_int64() <= most) {
    *out = static_cast<uint32_t>(value->get_int64());
    return true;
  }
  *refusal = std::string("\"") + name + "\" is " + json::serialize(*value) +
             ", but must be a number from 1 to " + std::to_string(most) + limit;
  return false;
}

// "" or why the new settings cannot be.
std::string change_settings(const json::object& fields, uint32_t members, ClusterWish* cluster) {
  for (const auto& field : fields) {
    const std::string_view name = field.key();
    if (name != "replication_factor" && name != "write_quorum" && name != "read_quorum" &&
        name != kSnapshotRate.name && name != kConcurrentMoves.name && name != kSplitSize.name) {
      return "unknown setting \"" + std::string(name) +
             "\" (available: replication_factor, write_quorum, read_quorum, snapshot_rate, "
             "concurrent_moves, split_size)";
    }
  }
  std::string refusal;
  uint32_t factor = cluster->replication_factor;
  // More than there are members only where they have become fewer.
  if (!read_count(fields, "replication_factor", std::max(members, factor),
                  "; add members to raise the limit", &factor, &refusal) ||
      !read_count(fields, "write_quorum", factor, " (the replication factor)",
                  &cluster->write_quorum, &refusal) ||
      !read_count(fields, "read_quorum", factor, " (the replication factor)", &cluster->read_quorum,
                  &refusal)) {
    return refusal;
  }
  if (fields.contains("replication_factor")) cluster->factor_grows = false;
  cluster->replication_factor = factor;
  const uint32_t majority = factor / 2 + 1;
  for (uint32_t* quorum : {&cluster->write_quorum, &cluster->read_quorum}) {
    if (*quorum != 0 && (*quorum < majority || *quorum > factor)) {
      return "a quorum of " + std::to_string(*quorum) + " is invalid for " +
             std::to_string(factor) + " replicas: it must be " + std::to_string(majority) + " to " +
             std::to_string(factor);
    }
    if (*quorum == majority) *quorum = 0;
  }
  return "";
}

// Returns "" or why a value is invalid. Null restores the default.
std::string change_move_settings(const json::object& fields,
                                 std::map<std::string, std::string>* settings) {
  for (const MoveSetting& setting : {kSnapshotRate, kConcurrentMoves, kSplitSize}) {
    const json::value* value = fields.if_contains(setting.name);
    if (!value) continue;
    const bool is_split_size = std::string_view(setting.name) == kSplitSize.name;
    if (is_split_size && value->is_null()) {
      (*settings)[setting.name] = std::to_string(kNewClusterSplitSize);
    } else if (value->is_null() || (is_split_size && *value == 0)) {
      settings->erase(setting.name);
    } else if (value->is_int64() && setting.allows(static_cast<uint64_t>(value->get_int64()))) {
      (*settings)[setting.name] = std::to_string(value->get_int64());
    } else {
      return std::string("\"") + setting.name + "\" is " + json::serialize(*value) +
             ", but must be a number from " + std::to_string(setting.min) + " to " +
             std::to_string(setting.max) + setting.unit;
    }
  }
  return "";
}

// The planner postpones moves while a member is unreachable, so an empty plan is not enough.
bool is_balanced(const ControlState& state, const ScheduleView& latest) {
  for (const auto& [number, member] : state.members) {
    if (!member.belongs()) continue;
    const auto seen = latest.seen.nodes.find(number);
    if (member.state != MemberPhase::active || seen == latest.seen.nodes.end() ||
        !seen->second.reachable) {
      return false;
    }
  }
  return latest.plan.blockers.empty() && !latest.plan.leaders_wait && !has_running_splits(state) &&
         moving_groups(state, latest.seen, latest.plan) == 0;
}

}  // namespace

void ClusterVerbs::list_jobs(Done done) {
  const ScheduleView* before = scheduler_->latest();
  const bool all_linked = std::ranges::all_of(topology_->members, [this](const Member* member) {
    return member->number == topology_->own_number ||
           shared_->routers[0]->linked_to(member->number);
  });
  if (!timer_ || !before || !all_linked || before->write_failed ||
      moving_groups(*state(), before->seen, before->plan) != 0) {
    return done(job_list(false));
  }
  listings_.push_back(std::move(done));
  if (listings_.size() == 1) confirm_balance();
}

// The latest plan can be seconds old. Before reporting that nothing moves, this reads the control
// state linearizably and plans again. Requests that arrive meanwhile share the next round.
void ClusterVerbs::confirm_balance() {
  const auto respond = [this, count = std::ssize(listings_)](bool current) {
    const Document list = job_list(current);
    const std::vector<Done> served(listings_.begin(), listings_.begin() + count);
    listings_.erase(listings_.begin(), listings_.begin() + count);
    if (!listings_.empty()) confirm_balance();
    for (const Done& done : served) done(list);
  };
  auto revision = std::make_shared<uint64_t>(0);
  const auto read = [revision](ControlState* state) {
    *revision = state->revision;
    return false;
  };
  const auto plan_again = [this, revision, respond](KvCode code) {
    if (!timer_) return;
    if (code != KvCode::ok) return respond(false);
    scheduler_->look_anew([this, revision, respond, asked_ns = loop_->now_ns()] {
      if (!timer_) return;
      const ScheduleView* latest = scheduler_->latest();
      respond(latest && latest->seen.at_ns >= asked_ns && latest->state->revision >= *revision);
    });
  };
  control_->writer()->change(read, loop_->now_ns() + kConfirmBalanceNs, plan_again);
}

Document ClusterVerbs::job_list(bool current) const {
  json::array jobs;
  const ScheduleView* latest = scheduler_->latest();
  const uint64_t now_ms = shared_->host->clock()->wall_ms();
  for (auto next = state()->jobs.rbegin(); next != state()->jobs.rend(); ++next) {
    jobs.emplace_back(describe_job(next->second, *state(), latest, now_ms));
  }
  json::object out;
  out["jobs"] = std::move(jobs);
  out["moving"] = nullptr;
  if (latest) out["moving"] = moving_groups(*state(), latest->seen, latest->plan);
  out["balanced"] = current && is_balanced(*state(), *latest);
  return {200, json::serialize(out)};
}

// This node's copy of the control state may lack a job that has just begun, so only a linearizable
// read shows that there is none.
void ClusterVerbs::get_job(const VerbRequest& request, Done done) {
  const uint64_t id = job_at(fields_of(request.body));
  if (state()->jobs.contains(id)) return wait_for(id, "", request.deadline_ns, std::move(done));
  auto exists = std::make_shared<bool>(false);
  const auto read = [id, exists](ControlState* state) {
    *exists = state->jobs.contains(id);
    return false;
  };
  const auto respond = [this, id, exists, done, deadline_ns = request.deadline_ns](KvCode code) {
    if (!timer_ || code != KvCode::ok) {
      return done(nobody_leads("the control group did not confirm its jobs in time"));
    }
    *exists ? wait_for(id, "", deadline_ns, done) : done(no_such_job());
  };
  control_->writer()->change(read, request.deadline_ns, respond);
}

void ClusterVerbs::cancel(const VerbRequest& request, Done done) {
  const uint64_t id = job_at(fields_of(request.body));
  const auto known = state()->jobs.find(id);
  if (known != state()->jobs.end() && known->second.state == JobState::cancelled) {
    return done(describe_repeat(request, known->second));
  }
  auto refusal = std::make_shared<std::optional<Document>>();
  const auto edit = [refusal, id, previews = is_preview(request),
                     now_ms = shared_->host->clock()->wall_ms()](ControlState* state) {
    refusal->reset();
    const auto job = state->jobs.find(id);
    if (job == state->jobs.end()) *refusal = no_such_job();
    if (job == state->jobs.end() || job->second.state == JobState::cancelled) return false;
    const std::string why = take_back(state, &job->second, now_ms);
    if (!why.empty()) *refusal = unsafe(why);
    return why.empty() && !previews;
  };
  const auto changed = [this, id, refusal, done, request](KvCode) {
    if (*refusal) return done(**refusal);
    if (is_preview(request)) return done(preview_document(true));
    wait_for(id, "", request.deadline_ns, done);
  };
  change(edit, request.deadline_ns, changed, done);
}

void ClusterVerbs::with_all_upgraded(Done failed, std::function<void(uint32_t)> proceed) {
  scheduler_->look_anew([this, failed = std::move(failed), proceed = std::move(proceed)] {
    const ScheduleView* latest = scheduler_->latest();
    if (!timer_ || !latest) {
      return failed(nobody_leads("the control group leader may have changed"));
    }
    const std::string why = why_not_finalize(*state(), latest->seen);
    why.empty() ? proceed(common_level(*state(), latest->seen)) : failed(unsafe(why));
  });
}

void ClusterVerbs::finalize(const VerbRequest& request, Done done) {
  with_all_upgraded(done, [this, request, done](uint32_t level) {
    if (level < kKeyspaceLevel || topology_->hides_keyspace_keys()) {
      return raise_level(level, request, done);
    }
    check_reserved_prefix(shared_->routers[0].get(), request.deadline_ns,
                          [this, level, request, done](std::optional<Document> refusal) {
                            if (!timer_) return done(nobody_leads("this node is shutting down"));
                            refusal ? done(std::move(*refusal)) : raise_level(level, request, done);
                          });
  });
}

void ClusterVerbs::raise_level(uint32_t level, const VerbRequest& request, Done done) {
  const std::string subject = "level " + std::to_string(level);
  const auto raise = [=, now_ms = shared_->host->clock()->wall_ms()](ControlState* state,
                                                                     std::string*) {
    if (state->cluster.level >= level) return uint64_t{0};
    if (const Job* job = running_job(state, JobKind::finalize, subject)) return job->id;
    state->cluster.next_level = level;
    return begin_job(state, JobKind::finalize, subject, now_ms).id;
  };
  begin(subject, raise, request, std::move(done));
}

// Version 0.3.0 leaves these keys out of the watch history, so its replicas would differ.
void ClusterVerbs::rename_keys(const VerbRequest& request, Done done) {
  const auto rename = [this, request, done](uint32_t /*level*/) {
    rename_reserved_keys(shared_->routers[0].get(), request, done);
  };
  const uint32_t level = state()->cluster.level;
  level >= kKeyspaceLimitsLevel ? rename(level) : with_all_upgraded(done, rename);
}

void ClusterVerbs::rotate_key(const VerbRequest& request, Done done) {
  if (!shared_->membership_keys) {
    return done(unsafe("there is no gossip key: the membership plugin does not use one"));
  }
  const GossipKeyRules rules = scheduler_->gossip_key_rules();
  if (!rules.wanted || state()->gossip.sealing == 0) {
    return done(unsafe(
        rules.wanted ? "the first gossip key is still being distributed; retry later"
                     : "there is no gossip key: gossip encryption requires security.tls.enabled"));
  }
  const auto rotate = [fresh = rules.fresh, now_ms = shared_->host->clock()->wall_ms()](
                          ControlState* state, std::string*) {
    return rotate_gossip_key(state, fresh, now_ms);
  };
  begin("the key of gossip", rotate, request, std::move(done));
}

void ClusterVerbs::get_settings(uint64_t deadline_ns, const Done& done) {
  const auto respond = [this, done] {
    if (state() && expelled_.empty()) return done({200, json::serialize(settings_of(*state()))});
    done(error_document(503, "starting",
                        "this node has not loaded the cluster state, or is not a member", true));
  };
  if (!topology_ || !expelled_.empty()) return respond();
  // Without a quorum, readers must not queue up in front of a recovery's changes.
  if (!control_->writer()->idle()) return respond();
  // Deferred, because the writer learns of a new state just before this component does.
  catch_up(std::min(deadline_ns, loop_->now_ns() + kConfirmSettingsNs),
           [this, respond] { post(loop_, respond); });
}

void ClusterVerbs::set(const VerbRequest& request, Done done) {
  const json::object fields = fields_of(request.body);
  auto response = std::make_shared<Document>();
  const auto edit = [fixed = why_members_are_fixed(shared_->consensus), fields,
                     response, previews = is_preview(request)](ControlState* state) {
    const auto members = static_cast<uint32_t>(
        std::count_if(state->members.begin(), state->members.end(), [](const auto& each) {
          return each.second.belongs() && each.second.state != MemberPhase::draining;
        }));
    ClusterWish cluster = state->cluster;
    std::map<std::string, std::string> settings = state->settings;
    std::string refusal = change_settings(fields, members, &cluster);
    if (refusal.empty()) refusal = change_move_settings(fields, &settings);
    if (!refusal.empty()) {
      *response = error_document(400, "bad_request", refusal, false);
      return false;
    }
    if (!fixed.empty() && cluster.replication_factor != state->cluster.replication_factor) {
      *response = unsafe(fixed);
      return false;
    }
    if (settings != state->settings && cluster.level < kMoveSettingsLevel) {
      *response = level_unavailable(*state, kMoveSettingsLevel,
                                    "snapshot_rate, concurrent_moves and split_size");
      return false;
    }
    const bool differs = cluster != state->cluster || settings != state->settings;
    if (previews) {
      *response = preview_document(differs);
      return false;
    }
    state->cluster = cluster;
    state->settings = std::move(settings);
    *response = {200, json::serialize(settings_of(*state))};
    return differs;
  };
  const auto changed = [response, done](KvCode) { done(*response); };
  change(edit, request.deadline_ns, changed, done);
}

}  // namespace grey::kv
