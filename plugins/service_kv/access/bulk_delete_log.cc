#include "access/bulk_delete_log.h"

#include <algorithm>
#include <utility>

#include "grey/common/client_identity.h"
#include "grey/common/text.h"

namespace grey::kv {
namespace {

// In each period, an identity regains one event and gets at most one summary.
constexpr uint64_t kBulkPeriodSeconds = 300;
constexpr uint64_t kBulkBurstEvents = 100;
// Writing this many keys per event is too expensive a way to fill the file.
constexpr uint64_t kAlwaysAuditedKeys = 10'000;
// Escapes can make it six times as long.
constexpr size_t kMaxBulkObjectBytes = 128;

// JSON would replace all invalid bytes with one character, and so hide which keys were deleted.
std::string with_binary_escaped(std::string_view bytes) {
  constexpr std::string_view kHexDigits = "0123456789ABCDEF";
  std::string text;
  while (!bytes.empty()) {
    const size_t length = utf8_sequence_length(bytes);
    const auto first = static_cast<uint8_t>(bytes[0]);
    if (length == 0) text += {'\\', 'x', kHexDigits[first >> 4], kHexDigits[first & 15]};
    text += bytes.substr(0, length);
    bytes.remove_prefix(std::max<size_t>(length, 1));
  }
  return text;
}

std::string audited_count(uint64_t count, const char* noun, bool is_lower_bound = false) {
  return (is_lower_bound ? "at least " : "") + std::to_string(count) + " " + noun +
         (count == 1 ? "" : "s");
}

std::string bulk_outcome_text(const KvBulkDelete& report, bool counts_keys) {
  if (report.outcome == KvBulkOutcome::started) return "started";
  const bool uncertain = report.outcome == KvBulkOutcome::unknown;
  const char* certain = report.outcome == KvBulkOutcome::complete ? "ok" : "incomplete";
  if (!counts_keys) return uncertain ? "unknown" : certain;
  return std::string(uncertain ? "unknown" : certain) + ": deleted " +
         audited_count(report.deleted, "key", uncertain);
}

}  // namespace

BulkDeleteLog::BulkDeleteLog(Scope* scope, AccessShared* access) : access_(access) {
  scope->every(kBulkPeriodSeconds * 1'000'000'000, [this] { write_summaries(); });
}

void BulkDeleteLog::record(const KvBulkDelete& report, std::string_view address, bool counts_keys) {
  const std::string object =
      with_binary_escaped(redact_secrets(text_of(report.object), kMaxBulkObjectBytes));
  if (!admits(report)) {
    const bool has_later_report = counts_keys && report.outcome == KvBulkOutcome::started;
    if (has_later_report || merge(report, address, object)) return;
  }
  access_->audit->record({AuditKind::action, report.identity, address, report.operation, object,
                          bulk_outcome_text(report, counts_keys)});
}

// The bucket refills at one unit per second, so an event costs a period's worth of them.
bool BulkDeleteLog::admits(const KvBulkDelete& report) {
  if (report.deleted >= kAlwaysAuditedKeys) return true;
  const uint64_t now_ns = access_->host->clock()->monotonic_ns();
  return allowances_.of(report.identity, now_ns)
      ->take(1, now_ns, kBulkBurstEvents * kBulkPeriodSeconds, kBulkPeriodSeconds);
}

bool BulkDeleteLog::merge(const KvBulkDelete& report, std::string_view address,
                          std::string_view object) {
  const std::lock_guard lock(mutex_);
  if (stopped_) return false;
  Summary& summary = summaries_[report.identity];
  ++summary.requests;
  summary.deleted += report.deleted;
  summary.uncertain = summary.uncertain || report.outcome == KvBulkOutcome::unknown;
  if (report.deleted >= summary.most_deleted) {
    summary.most_deleted = report.deleted;
    summary.address = address;
    summary.operation = report.operation;
    summary.object = object;
  }
  return true;
}

void BulkDeleteLog::write_summaries() {
  std::map<std::string, Summary> due;
  {
    const std::lock_guard lock(mutex_);
    due.swap(summaries_);
  }
  for (const auto& [identity, summary] : due) {
    const std::string outcome =
        "summary: " + audited_count(summary.requests, "request") + " deleted " +
        audited_count(summary.deleted, "key", summary.uncertain) + "; this one deleted the most, " +
        std::to_string(summary.most_deleted);
    access_->audit->record(
        {AuditKind::action, identity, summary.address, summary.operation, summary.object, outcome});
  }
}

void BulkDeleteLog::stop() {
  {
    const std::lock_guard lock(mutex_);
    stopped_ = true;
  }
  write_summaries();
}

}  // namespace grey::kv
