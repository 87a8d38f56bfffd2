#include "access/rule_sync.h"

#include <algorithm>
#include <utility>

#include "grey/glue/address.h"
#include "shard/value_record.h"

namespace grey::kv {
namespace {

constexpr uint64_t kAccessGraceNs = 300'000'000'000;
constexpr uint64_t kEnablingNs = 1'000'000'000;  // the shortest access_grace
constexpr uint64_t kRulesPollNs = 500'000'000;

}  // namespace

RuleSync::RuleSync(RouterShared* shared, Control* control, ActivePolicy* active, RuleStore* store,
                   std::function<void()> progressed)
    : JobComponent(shared->host->loop(0)),
      shared_(shared),
      control_(control),
      active_(active),
      store_(store),
      progressed_(std::move(progressed)),
      grace_ns_(shared->host->config()->duration_ns("access_grace", kAccessGraceNs)) {
  ConfigView* config = shared->host->config();
  for (uint32_t i = 0; i < config->count("security.tls.peer_names"); ++i) {
    // With mTLS, a certificate that fits any pattern could act as a node anyway. Without it, the
    // default "{id}.*" would make an administrator of a namesake in another domain.
    const std::string pattern = config->text_at("security.tls.peer_names", i);
    if (config->boolean("security.mtls.enabled", false) || !pattern.ends_with('*'))
      operators_.peer_names.push_back(pattern);
  }
  const Status loaded = store->load_status();
  active_->blind = !loaded.ok() && loaded.code != StatusCode::not_found;
  publish(store->loaded_rules());
  shared->host->peers()->add_observer(scope_.loop(), this);
}

void RuleSync::joined(const GenesisRecord& record) {
  if (record.admission.number != 0) {
    active_->blind = true;
    // Rules from a restored backup must not be enforced in this cluster, or written back to it.
    store_->forget();
    publish({});
  }
  if (active_->blind) return;
  // A new cluster has no rules, or those of the backup that it was restored from.
  confirmed_ns_ = std::max<uint64_t>(scope_.now_ns(), 1);
  active_->loaded = true;
  update_trust();
  progressed_();
}

void RuleSync::set_topology(const std::shared_ptr<const Topology>& topology) {
  const bool first = !std::exchange(topology_, topology);
  std::vector<credentials::NodeNames> nodes;
  for (const Member* member : topology->members) {
    nodes.push_back({member->node_id, host_of(member->raft_address)});
  }
  const auto same = [](const auto& a, const auto& b) { return a.id == b.id && a.host == b.host; };
  if (!std::ranges::equal(nodes, operators_.nodes, same)) {
    operators_.nodes = std::move(nodes);
    publish(rules());
  }
  // A replica's record is committed but may be old, so it counts only if it is newer.
  const auto record = topology->control->others.find(kAccessRecordKey);
  AccessRules stored;
  const bool has_record = record != topology->control->others.end();
  const bool readable = has_record && decode_access_rules(view_of(record->second), &stored).ok();
  const bool newer = readable && stored.generation > rules().generation;
  if (newer) adopt(std::move(stored));
  const bool never_had_rules = !has_record && store_->load_status().code == StatusCode::not_found;
  // A joining node's replica passes through states from before its admission.
  const bool recent =
      topology->control->revision != 0 && topology->control->member(topology->own_number);
  if (!recent && topology->control->revision != 0 && confirmed_ns_ == 0 &&
      rules().generation == 0) {
    active_->blind = true;
    active_->loaded = false;
  }
  if (recent && (readable || never_had_rules)) active_->blind = false;
  if (newer || (first && (confirmed_ns_ == 0 || rules().mode == KvAccessMode::enforced))) hurry();
}

void RuleSync::set_expelled(const std::string& /*why*/) {
  expelled_ = true;
  active_->loaded = !active_->blind;
  progressed_();
}

void RuleSync::refresh(std::function<void(bool)> done) {
  if (scope_.stopping() || !topology_ || expelled_) return done(false);
  next_.push_back(std::move(done));
  hurry();
}

void RuleSync::hurry() {
  if (scope_.stopping()) return;
  if (expelled_) return progressed_();
  if (topology_ && !is_reading_) scope_.spawn(confirm_rules());
}

// One attempt.
Async<> RuleSync::confirm_rules() {
  next_attempt_.cancel();
  waiting_.insert(waiting_.end(), next_.begin(), next_.end());
  next_.clear();
  const uint64_t started_ns = std::max<uint64_t>(scope_.now_ns(), 1);
  const uint64_t version = active_->version();
  // A node that has just started needs time to connect, and its peers may have to elect a leader.
  const uint64_t timeout_ns = (active_->loaded ? 1 : 2) * topology_->election_timeout_ns;
  const std::string key = static_cast<char>(kDataPrefix) + std::string(kAccessRecordKey);
  const InternalCall read{OperationKind::get, kControlGroup, Buffer::copy_of(key),
                          started_ns + timeout_ns};
  is_reading_ = true;
  const ShardReply response = co_await shared_->routers[0]->calls()->ask_shard(read);
  is_reading_ = false;
  if (scope_.stopping()) co_return;
  // The response may be older than rules that have arrived meanwhile.
  if (version != active_->version() && !expelled_) {
    hurry();
    co_return;
  }
  const bool confirmed = take_response(*response);
  if (confirmed) {
    confirmed_ns_ = started_ns;
    active_->blind = false;
  }
  update_trust();
  active_->loaded = !active_->blind;
  if (!confirmed || rules().mode == KvAccessMode::enforced) {
    next_attempt_.set(std::min(kRulesPollNs, grace_ns_ / 4));
  }
  progressed_();
  const auto waiting = std::exchange(waiting_, {});
  for (const auto& done : waiting) done(confirmed);
  if (!next_.empty()) hurry();
}

bool RuleSync::take_response(const Operation& response) {
  const bool found = response.code == KvCode::ok;
  if (!found && response.code != KvCode::not_found) return false;
  if (found && response.revision == record_revision_) return true;
  AccessRules stored;
  if (found && !decode_access_rules(response.value.view(), &stored).ok()) {
    active_->blind = true;
    return false;
  }
  if (stored.generation < rules().generation) {
    write_back();
    return true;
  }
  if (!found) return !active_->blind || store_->load_status().code == StatusCode::not_found;
  if (stored != rules()) adopt(std::move(stored));
  record_revision_ = response.revision;
  return true;
}

// A recovery or a repair has lost committed changes, which must not undo a revocation.
void RuleSync::write_back() {
  if (std::exchange(writing_back_, true)) return;
  const auto edit = [host = shared_->host, policy = policy_](ControlState* state) {
    std::string& record = state->others[kAccessRecordKey];
    AccessRules stored;
    const bool readable = record.empty() || decode_access_rules(view_of(record), &stored).ok();
    if (state->revision == 0 || !readable || stored.generation >= policy->rules().generation)
      return false;
    log_line(
        host, LogLevel::warning,
        "the control state lacks the latest access rules; restoring them from this node's copy");
    record = encode_access_rules(policy->rules());
    return true;
  };
  scope_.spawn(control_->writer()->change(edit, scope_.now_ns() + kDefaultTimeoutNs),
               [this](KvCode) { writing_back_ = false; });
}

void RuleSync::adopt(AccessRules rules) {
  record_revision_ = 0;
  store_->save(rules);
  if (rules.mode == KvAccessMode::enforced && active_->confirmed_until_ns == UINT64_MAX) {
    active_->enabling_until_ns = scope_.now_ns() + kEnablingNs;
  }
  publish(std::move(rules));
  update_trust();
}

void RuleSync::publish(AccessRules rules) {
  operators_.local_token = store_->local_token();
  policy_ = std::make_shared<Policy>(std::move(rules), operators_);
  active_->publish(policy_);
}

// Unless the rules are enforced, losing the control group must not cost availability.
void RuleSync::update_trust() {
  const bool enforced = rules().mode == KvAccessMode::enforced;
  const uint64_t until_ns = enforced ? confirmed_ns_ + grace_ns_ : UINT64_MAX;
  active_->confirmed_until_ns = confirmed_ns_ == 0 || active_->blind ? 0 : until_ns;
}

void RuleSync::stop(Stopped stopped) {
  shared_->host->peers()->remove_observer(scope_.loop(), this);
  scope_.stop();
  for (const auto& done : std::exchange(waiting_, {})) done(false);
  for (const auto& done : std::exchange(next_, {})) done(false);
  scope_.close(std::move(stopped));
}

}  // namespace grey::kv
