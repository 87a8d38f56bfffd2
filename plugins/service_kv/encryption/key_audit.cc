#include "encryption/key_audit.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "layout/access_rules.h"
#include "layout/topology.h"
#include "runtime/loops.h"

namespace grey::kv {
namespace {

constexpr size_t kRecentAuditEvents = 1000;

struct PendingKeyChanges final : KeyChangeVisitor {
  struct Change {
    uint64_t generation = 0;
    std::string operation;
    std::string description;
  };

  void key_change(uint64_t generation, const char* operation,
                  const char* description) noexcept override {
    changes.push_back({generation, std::string("encryption/keys/") + operation, description});
  }

  std::vector<Change> changes;
};

}  // namespace

KeyAudit::KeyAudit(Host* host, AuditLog* audit)
    : JobComponent(host->loop(0)),
      host_(host),
      audit_(audit),
      lifecycle_(query_interface<KeyLifecycle>(host)) {}

void KeyAudit::set_topology(const std::shared_ptr<const Topology>& topology) {
  if (topology->control->cluster.level < kAccessLevel) return;
  if (!std::exchange(has_audit_files_, true)) scope_.spawn(catch_up(), [](bool) {});
}

Async<bool> KeyAudit::catch_up() {
  if (!lifecycle_ || !has_audit_files_) co_return !lifecycle_;
  const auto result = co_await rounds_.next();
  co_return *result;
}

Async<bool> KeyAudit::record_changes() {
  if (scope_.stopping()) co_return false;
  PendingKeyChanges pending;
  const auto collect = [&] { lifecycle_->visit_key_changes(&pending); };
  const bool has_run = co_await on_worker(scope_.loop(), host_->workers(), collect);
  for (const PendingKeyChanges::Change& change : pending.changes) {
    // A crash may have come between the event and its acknowledgement.
    std::optional<bool> is_stored = co_await is_recorded(change.description);
    if (scope_.stopping()) co_return false;
    if (!is_stored.value_or(false)) {
      audit_->record({AuditKind::action, "greyd", "", change.operation, change.description, "ok"});
      is_stored = co_await is_recorded(change.description);
    }
    if (!is_stored.value_or(false)) co_return false;
    const auto acknowledge = [&] { lifecycle_->acknowledge_key_changes(change.generation); };
    co_await on_worker(scope_.loop(), host_->workers(), acknowledge);
  }
  co_return has_run;
}

// A read first writes and syncs the queued events.
Async<std::optional<bool>> KeyAudit::is_recorded(std::string description) {
  Awaited<std::optional<bool>> found;
  const auto has_text = [&](const std::string& line) {
    return line.ends_with('}') && line.find(description) != std::string::npos;
  };
  const auto search = [&](Status status, const std::vector<std::string>& lines) {
    found.set(status.ok() ? std::optional(std::ranges::any_of(lines, has_text)) : std::nullopt);
  };
  audit_->read({AuditKind::action}, kRecentAuditEvents, search);
  co_return co_await found;
}

}  // namespace grey::kv
