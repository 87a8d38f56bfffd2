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

Async<Document> ClusterVerbs::list_jobs() {
  const ScheduleView* before = scheduler_->latest();
  const bool all_linked = std::ranges::all_of(topology_->members, [this](const Member* member) {
    return member->number == topology_->own_number ||
           shared_->routers[0]->linked_to(member->number);
  });
  if (!before || !all_linked || before->write_failed ||
      moving_groups(*state(), before->seen, before->plan) != 0) {
    co_return job_list(false);
  }
  const auto list = co_await listings_.next();
  co_return *list;
}

// The latest plan can be seconds old. Before reporting that nothing moves, this reads the control
// state linearizably and plans again. Requests that arrive meanwhile share the next round.
Async<Document> ClusterVerbs::confirm_balance() {
  if (scope_.stopping()) co_return shutting_down();
  uint64_t revision = 0;
  const auto read = [&revision](ControlState* state) {
    revision = state->revision;
    return false;
  };
  const KvCode code =
      co_await control_->writer()->change(read, scope_.now_ns() + kConfirmBalanceNs);
  const uint64_t asked_ns = scope_.now_ns();
  if (code == KvCode::ok) co_await scheduler_->look_anew();
  if (scope_.stopping()) co_return shutting_down();
  const ScheduleView* latest = scheduler_->latest();
  co_return job_list(code == KvCode::ok && latest && latest->seen.at_ns >= asked_ns &&
                     latest->state->revision >= revision);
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
Async<Document> ClusterVerbs::get_job(const VerbRequest& request) {
  const uint64_t id = job_at(fields_of(request.body));
  bool exists = state()->jobs.contains(id);
  if (!exists) {
    const auto read = [id, &exists](ControlState* state) {
      exists = state->jobs.contains(id);
      return false;
    };
    const KvCode code = co_await control_->writer()->change(read, request.deadline_ns);
    if (scope_.stopping() || code != KvCode::ok) {
      co_return nobody_leads("the control group did not confirm its jobs in time");
    }
  }
  if (!exists) co_return no_such_job();
  co_return co_await wait_for(id, "", request.deadline_ns);
}

Async<Document> ClusterVerbs::cancel(const VerbRequest& request) {
  const uint64_t id = job_at(fields_of(request.body));
  const auto known = state()->jobs.find(id);
  if (known != state()->jobs.end() && known->second.state == JobState::cancelled) {
    co_return describe_repeat(request, known->second);
  }
  Failure refusal;
  const auto edit = [&refusal, id, previews = is_preview(request),
                     now_ms = shared_->host->clock()->wall_ms()](ControlState* state) {
    refusal.reset();
    const auto job = state->jobs.find(id);
    if (job == state->jobs.end()) refusal = no_such_job();
    if (job == state->jobs.end() || job->second.state == JobState::cancelled) return false;
    const std::string why = take_back(state, &job->second, now_ms);
    if (!why.empty()) refusal = unsafe(why);
    return why.empty() && !previews;
  };
  const Failure failure = co_await change(edit, request.deadline_ns);
  if (failure) co_return *failure;
  if (refusal) co_return *refusal;
  if (is_preview(request)) co_return preview_document(true);
  co_return co_await wait_for(id, "", request.deadline_ns);
}

Async<ClusterVerbs::Failure> ClusterVerbs::check_all_upgraded() {
  const Failure failure = co_await refresh_reports();
  if (failure) co_return nobody_leads("the control group leader may have changed");
  const std::string why = why_not_finalize(*state(), scheduler_->latest()->seen);
  if (why.empty()) co_return std::nullopt;
  co_return unsafe(why);
}

Async<Document> ClusterVerbs::finalize(const VerbRequest& request) {
  Failure failure = co_await check_all_upgraded();
  if (failure) co_return *failure;
  const uint32_t level = common_level(*state(), scheduler_->latest()->seen);
  // A node that hides the prefix only because it has just restarted must still check it.
  const bool is_reserved = topology_->is_level_in_doubt
                               ? topology_->control->cluster.next_level >= kKeyspaceLevel
                               : topology_->hides_keyspace_keys();
  if (level >= kKeyspaceLevel && !is_reserved) {
    failure = co_await check_reserved_prefix(shared_->routers[0].get(), request.deadline_ns);
    if (scope_.stopping()) co_return shutting_down();
    if (failure) co_return *failure;
  }
  const std::string subject = "level " + std::to_string(level);
  const auto raise = [=, now_ms = shared_->host->clock()->wall_ms()](ControlState* state,
                                                                     std::string*) {
    if (state->cluster.level >= level) return uint64_t{0};
    if (const Job* job = running_job(state, JobKind::finalize, subject)) return job->id;
    state->cluster.next_level = level;
    return begin_job(state, JobKind::finalize, subject, now_ms).id;
  };
  co_return co_await begin(subject, raise, request);
}

// Version 0.3.0 leaves these keys out of the watch history, so its replicas would differ.
Async<Document> ClusterVerbs::rename_keys(const VerbRequest& request) {
  if (state()->cluster.level < kKeyspaceLimitsLevel) {
    const Failure failure = co_await check_all_upgraded();
    if (failure) co_return *failure;
  }
  co_return co_await rename_reserved_keys(shared_->routers[0].get(), request);
}

Async<Document> ClusterVerbs::rotate_key(const VerbRequest& request) {
  if (!shared_->membership_keys) {
    co_return unsafe("there is no gossip key: the membership plugin does not use one");
  }
  const GossipKeyRules rules = scheduler_->gossip_key_rules();
  if (!rules.wanted || state()->gossip.sealing == 0) {
    co_return unsafe(
        rules.wanted ? "the first gossip key is still being distributed; retry later"
                     : "there is no gossip key: gossip encryption requires security.tls.enabled");
  }
  const auto rotate = [fresh = rules.fresh, now_ms = shared_->host->clock()->wall_ms()](
                          ControlState* state, std::string*) {
    return rotate_gossip_key(state, fresh, now_ms);
  };
  co_return co_await begin("the key of gossip", rotate, request);
}

void ClusterVerbs::get_settings(uint64_t deadline_ns, const Done& done) {
  scope_.spawn(read_settings(deadline_ns), done);
}

Async<Document> ClusterVerbs::read_settings(uint64_t deadline_ns) {
  // Without a quorum, readers must not queue up in front of a recovery's changes.
  if (topology_ && expelled_.empty() && control_->writer()->idle()) {
    co_await catch_up(std::min(deadline_ns, scope_.now_ns() + kConfirmSettingsNs));
    co_await scope_.sleep(0);  // the writer learns of a new state just before this component does
  }
  if (state() && expelled_.empty()) co_return Document{200, json::serialize(settings_of(*state()))};
  co_return error_document(503, "starting",
                           "this node has not loaded the cluster state, or is not a member", true);
}

Async<Document> ClusterVerbs::set(const VerbRequest& request) {
  const json::object fields = fields_of(request.body);
  Document response;
  const auto edit = [fixed = why_members_are_fixed(shared_->consensus), fields, &response,
                     previews = is_preview(request)](ControlState* state) {
    const auto members = static_cast<uint32_t>(
        std::count_if(state->members.begin(), state->members.end(), [](const auto& each) {
          return each.second.belongs() && each.second.state != MemberPhase::draining;
        }));
    ClusterWish cluster = state->cluster;
    std::map<std::string, std::string> settings = state->settings;
    std::string refusal = change_settings(fields, members, &cluster);
    if (refusal.empty()) refusal = change_move_settings(fields, &settings);
    if (!refusal.empty()) {
      response = error_document(400, "bad_request", refusal, false);
      return false;
    }
    if (!fixed.empty() && cluster.replication_factor != state->cluster.replication_factor) {
      response = unsafe(fixed);
      return false;
    }
    if (settings != state->settings && cluster.level < kMoveSettingsLevel) {
      response = level_unavailable(*state, kMoveSettingsLevel,
                                   "snapshot_rate, concurrent_moves and split_size");
      return false;
    }
    const bool differs = cluster != state->cluster || settings != state->settings;
    if (previews) {
      response = preview_document(differs);
      return false;
    }
    state->cluster = cluster;
    state->settings = std::move(settings);
    response = {200, json::serialize(settings_of(*state))};
    return differs;
  };
  const Failure failure = co_await change(edit, request.deadline_ns);
  co_return failure.value_or(response);
}

}  // namespace grey::kv
