#include "encryption/node_encryption.h"

#include <cstdlib>
#include <utility>

#include "grey/glue/status.h"
#include "layout/access_file.h"
#include "layout/topology.h"
#include "runtime/loops.h"

namespace grey::kv {
namespace {

constexpr uint64_t kEncryptionUsagePeriodNs = 30'000'000'000;
constexpr uint32_t kMaxUsageCallers = 64;
constexpr uint32_t kKeyDestructionLevel = 6;  // the feature level
constexpr char kNodeIsBusy[] = "the node is too busy; try again";
constexpr char kNodeIsNotServing[] = "the node is starting or shutting down";

template <typename Sized>
Sized sized() {
  Sized value{};
  value.struct_size = sizeof(value);
  return value;
}

bool needs_rewrite(const EncryptionUsage& usage) {
  return usage.plaintext_bytes != 0 || usage.old_key_bytes != 0;
}

// Blocks for about a second at most.
void add_restart_check(KeyRotation* rotation, bool refresh, NodeEncryptionState* state) {
  auto offered = sized<KeyState>();
  auto error = sized<ErrorText>();
  state->has_systemd_credentials = std::getenv("CREDENTIALS_DIRECTORY") != nullptr;
  constexpr uint32_t kRefreshOrWouldBlock = 2;
  const Status status = rotation->check_keys(refresh ? kRefreshOrWouldBlock : 0, &offered, &error);
  if (status.code == StatusCode::would_block) {
    state->is_key_check_pending = true;
  } else if (!status.ok()) {
    state->key_problem = error.text;
  } else if (std::string_view(offered.master_key) != state->keys.master_key) {
    state->pending_master_key = offered.master_key;
  }
}

void set_encryption_gauges(Meter* meter, const NodeEncryptionState& state) {
  const auto set = [meter](const char* name, const char* help, const char* labels, uint64_t value) {
    Ref<Instrument>::adopt(meter->instrument(MetricKind::gauge, name, help, labels, nullptr, 0))
        ->set(static_cast<double>(value));
  };
  set("grey_encryption_keys_unavailable",
      "1 if this node would be unable to decrypt its data after a restart.", "",
      state.key_problem.empty() ? 0 : 1);
  if (!state.error.empty()) return;
  const auto set_bytes = [&set](const char* labels, uint64_t bytes) {
    set("grey_encryption_bytes",
        "With encryption at rest, the size of this node's data files by state: plaintext, "
        "old_key, active_key, quarantine or unknown. Measured every 30 s.",
        labels, bytes);
  };
  set_bytes(R"(state="plaintext")", state.plaintext_bytes);
  set_bytes(R"(state="old_key")", state.old_key_bytes);
  set_bytes(R"(state="active_key")", state.active_key_bytes);
  set_bytes(R"(state="quarantine")", state.keys.quarantine_bytes);
  set_bytes(R"(state="unknown")", state.unknown_bytes);
  set("grey_encryption_data_keys", "Data keys in this node's key ring, including the active one.",
      "", state.keys.data_keys);
  set("grey_encryption_rewriting", "1 while this node rewrites files under its active data key.",
      "", state.rewriting ? 1 : 0);
  set("grey_encryption_key_timestamp_seconds",
      "Unix time at which this node's active data key was created.", "",
      state.keys.active_since_unix_ms / 1000);
}

}  // namespace

NodeEncryption::NodeEncryption(Host* host, Hooks hooks)
    : JobComponent(host->loop(0)),
      host_(host),
      keys_(query_interface<DataKeys>(host)),
      rotation_(query_interface<KeyRotation>(host)),
      lifecycle_(query_interface<KeyLifecycle>(host)),
      hooks_(std::move(hooks)) {
  if (!keys_) return;
  plugins_ = loaded_plugins(host->plugins_json());
  if (Object* engine = host->interface_of(StorageEncryption::kInterfaceId)) {
    stores_.push_back({"the storage engine", static_cast<StorageEncryption*>(engine)});
  }
  if (Object* log = host->interface_of(ConsensusEncryption::kInterfaceId)) {
    stores_.push_back({"the consensus log", static_cast<ConsensusEncryption*>(log)});
  }
}

void NodeEncryption::set_topology(const std::shared_ptr<const Topology>& topology) {
  destroys_keys_ = topology && topology->control->cluster.level >= kKeyDestructionLevel;
  if (!std::exchange(is_member_, true) && keys_) scope_.spawn(refresh_metrics());
}

Async<> NodeEncryption::refresh_metrics() {
  bool is_running = !scope_.stopping();
  while (is_running) {
    co_await rounds_.current();
    is_running = co_await scope_.sleep(kEncryptionUsagePeriodNs);
  }
}

Async<NodeEncryptionState> NodeEncryption::state(bool starts_rewrite) {
  NodeEncryptionState refusal;
  if (!keys_) co_return refusal;
  if (callers_ >= kMaxUsageCallers) refusal.error = kNodeIsBusy;
  // Before it has joined, the node may have access rules from a backup, which it must discard.
  if (!is_member_) refusal.error = kNodeIsNotServing;
  if (!refusal.error.empty()) co_return refusal;
  if (starts_rewrite) ++rewrites_requested_;
  ++callers_;
  const auto result = co_await rounds_.next();
  --callers_;
  co_return *result;
}

Async<NodeEncryptionState> NodeEncryption::run_round() {
  NodeEncryptionState state;
  if (scope_.stopping()) {
    state.error = kNodeIsNotServing;
    co_return state;
  }
  const uint64_t oldest_pending_key = keys_->active_key();
  const bool destroys_keys = lifecycle_ && destroys_keys_;
  // Files that are out of sight, such as those of an unmounted disk, may be a shard's last copy.
  bool has_all_replicas = false;
  if (lifecycle_) has_all_replicas = co_await hooks_.check_replicas();
  if (destroys_keys) co_await hooks_.await_rules();
  const uint64_t requested = rewrites_requested_;
  const bool starts_rewrite = requested != rewrites_started_;
  auto rules = sized<EncryptionUsage>();
  const bool refresh = callers_ != 0;  // metrics must not call a key service
  const auto work = [&] {
    state = measure(starts_rewrite, &rules);
    if (destroys_keys && has_all_replicas) {
      destroy_unused_keys(oldest_pending_key, &state);
    } else if (state.keys.data_keys > 1 && !has_all_replicas) {
      state.old_keys_reason =
          "a replica on this node is incomplete, and its missing files may need them; see greyctl "
          "cluster status";
    } else if (state.keys.data_keys > 1) {
      state.old_keys_reason =
          "their destruction needs feature level 6; run greyctl cluster finalize";
    }
    if (rotation_) add_restart_check(rotation_.get(), refresh, &state);
  };
  const bool has_run = co_await on_worker(scope_.loop(), host_->workers(), work);
  if (!has_run) {
    state.error = kNodeIsBusy;
    co_return state;
  }
  rewrites_started_ = requested;
  if (!needs_rewrite(rules)) {
    are_rules_saved_ = true;
  } else if (starts_rewrite) {
    are_rules_saved_ = co_await hooks_.rewrite_rules();
  }
  if (!are_rules_saved_) {
    state.add_obstacle(std::string(kAccessFilePath) + " cannot be rewritten; see the node's log");
  }
  set_encryption_gauges(host_->meter(), state);
  if (lifecycle_) scope_.spawn(hooks_.audit_keys(), [](bool) {});
  co_return state;
}

NodeEncryptionState NodeEncryption::measure(bool starts_rewrite, EncryptionUsage* rules) const {
  NodeEncryptionState state;
  state.is_enabled = true;
  const auto check = [&state](Status status, const char* failure, const char* subject) {
    if (!status.ok()) state.error = std::string(failure) + subject + ": " + describe(status);
    return status.ok();
  };
  // First, so that a concurrent rotation cannot make files appear to be under the newer key.
  state.keys = sized<KeyState>();
  state.keys.active_key = keys_->active_key();
  if (rotation_) rotation_->key_state(&state.keys);
  for (const EncryptedStore& store : stores_) {
    auto usage = sized<EncryptionUsage>();
    if (!check(store.files->encryption_usage(&usage), "cannot examine ", store.name)) continue;
    if (starts_rewrite && needs_rewrite(usage) &&
        check(store.files->start_rewrite(), "cannot rewrite ", store.name)) {
      usage.rewriting = 1;
    }
    state.add(usage);
  }
  check(add_access_file_usage(host_->files(), keys_.get(), rules), "cannot examine ",
        kAccessFilePath);
  state.add(*rules);
  if (!lifecycle_) return state;  // a simulated disk has other files
  UnknownFiles unknown = survey_directory(host_->files(), plugins_).unknown;
  state.unknown_bytes = unknown.bytes;
  state.unknown_files = std::move(unknown.paths);
  return state;
}

void NodeEncryption::destroy_unused_keys(uint64_t oldest_pending_key,
                                         NodeEncryptionState* state) const {
  if (!state->error.empty() || state->keys.data_keys < 2) return;
  NodeKeyUses uses({.files = host_->files(),
                    .keys = keys_.get(),
                    .stores = stores_,
                    .plugins = &plugins_,
                    .oldest_pending_key = oldest_pending_key,
                    .quarantine_bytes = state->keys.quarantine_bytes});
  auto reason = sized<ErrorText>();
  // Clients that follow a rewrite then also wait for the destruction.
  if (!lifecycle_->destroy_unused_keys(&uses, &reason).ok()) state->rewriting = true;
  state->old_keys_reason = reason.text;
  auto after = sized<KeyState>();
  rotation_->key_state(&after);
  state->keys.data_keys = after.data_keys;
}

Async<NodeRotation> NodeEncryption::rotate(bool is_dry_run) {
  NodeRotation result;
  if (!rotation_) result.error = keys_ ? "the node cannot rotate its keys" : kEncryptionIsOff;
  if (is_rotating_) result.error = "another rotation is in progress";
  if (scope_.stopping()) result.error = kNodeIsNotServing;
  if (!result.error.empty()) co_return result;
  const auto work = [&] {
    result.before = result.after = sized<KeyState>();
    rotation_->key_state(&result.before);
    auto error = sized<ErrorText>();
    const Status status = rotation_->rotate_keys(is_dry_run ? 1 : 0, &result.after, &error);
    if (!status.ok()) result.error = error.text[0] != '\0' ? error.text : describe(status);
  };
  is_rotating_ = true;
  Awaited<bool> ended;
  scope_.spawn(on_worker(scope_.loop(), host_->workers(), work), ended.callback());
  const bool has_run = co_await ended;
  is_rotating_ = false;
  if (!has_run) result.error = kNodeIsBusy;
  if (lifecycle_ && !is_dry_run) scope_.spawn(hooks_.audit_keys(), [](bool) {});
  co_return result;
}

}  // namespace grey::kv
