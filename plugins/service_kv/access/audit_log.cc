#include "access/audit_log.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include "access/secrets.h"
#include "grey/common/text.h"
#include "layout/access_rules.h"
#include "runtime/loops.h"
#include "runtime/own_identity.h"

namespace grey::kv {
namespace {

constexpr uint32_t kDenialsPerSecond = 10;  // per identity
constexpr uint64_t kDenialBurstSeconds = 100;
constexpr size_t kMaxQueuedEvents = 4096;
constexpr size_t kMaxReadings = 16;
constexpr size_t kMaxAuditFieldBytes = 512;
constexpr uint64_t kAuditRetryNs = 50'000'000;

void add_audit_field(std::string* line, std::string_view name, std::string_view text) {
  line->append(",\"").append(name).append("\":");
  line->append(json_string(redact_secrets(text, kMaxAuditFieldBytes)));
}

}  // namespace

AuditLog::AuditLog(Host* host)
    : JobComponent(host->loop(0)),
      host_(host),
      dropped_(Ref<Instrument>::adopt(host->meter()->instrument(
          MetricKind::counter, "grey_audit_dropped_total",
          "Audit events missing from the audit files or from an extension: denials over the rate "
          "limit, and events that could not be written or queued.",
          "", nullptr, 0))),
      files_{AuditFile(host->files(), "service_kv/audit-actions.log"),
             AuditFile(host->files(), "service_kv/audit-denials.log")} {
  const Identity identity = own_identity(host);
  node_id_ = identity.node_id;
  stores_ = identity.level >= kAccessLevel && identity.number != 0;
}

void AuditLog::set_topology(const std::shared_ptr<const Topology>& topology) {
  if (topology->control->cluster.level >= kAccessLevel) stores_ = true;
}

bool AuditLog::admit_denial(std::string_view identity, uint64_t* suppressed) {
  const uint64_t now_ns = host_->clock()->monotonic_ns();
  const std::string name(identity);
  const bool admitted =
      denial_rates_.of(name, now_ns)->take(kDenialsPerSecond, now_ns, kDenialBurstSeconds);
  const std::lock_guard lock(mutex_);
  if (!admitted) {
    if (suppressed_.size() < kMaxQueuedEvents || suppressed_.contains(name)) ++suppressed_[name];
    dropped_->add(1);
  } else if (const auto count = suppressed_.extract(name)) {
    *suppressed = count.mapped();
  }
  return admitted;
}

void AuditLog::record(const AuditEvent& event) {
  const bool is_action = event.kind == AuditKind::action;
  uint64_t suppressed = 0;
  if (!is_action && !admit_denial(event.identity, &suppressed)) return;
  std::string line = R"({"time_ms":)" + std::to_string(host_->clock()->wall_ms());
  add_audit_field(&line, "node", node_id_);
  add_audit_field(&line, "kind", is_action ? "action" : "denial");
  add_audit_field(&line, "identity", event.identity);
  add_audit_field(&line, "address", event.address);
  add_audit_field(&line, "operation", event.operation);
  add_audit_field(&line, "object", event.object);
  add_audit_field(&line, "outcome", event.outcome);
  if (event.status != 0) line += R"(,"status":)" + std::to_string(event.status);
  if (suppressed != 0) line += R"(,"suppressed":)" + std::to_string(suppressed);
  line += '}';
  log_line(host_, LogLevel::info, "audit ", line);
  if (listener_ && !listener_(line)) dropped_->add(1);
  if (!stores_) return;
  const std::lock_guard lock(mutex_);
  std::vector<std::string>& queue = queued_.at(static_cast<size_t>(event.kind));
  if (closed_ || queue.size() >= kMaxQueuedEvents) return dropped_->add(1);
  queue.push_back(std::move(line));
  if (queue.size() == 1) post(host_->loop(0), [this] { scope_.spawn(work()); });
}

void AuditLog::read(std::vector<AuditKind> kinds, size_t count, Lines done) {
  if (scope_.stopping() || readings_.size() >= kMaxReadings)
    return done(make_status(StatusCode::busy), {});
  readings_.push_back({std::move(kinds), count, std::move(done)});
  scope_.spawn(work());
}

bool AuditLog::has_work() {
  const std::lock_guard lock(mutex_);
  return !queued_[0].empty() || !queued_[1].empty() || !readings_.empty();
}

// Once started, it continues at shutdown until the queued events are written.
Async<> AuditLog::work() {
  if (scope_.stopping() || std::exchange(working_, true)) co_return;
  while (has_work()) {
    std::optional<Reading> reading;
    if (!readings_.empty()) {
      reading = std::move(readings_.front());
      readings_.pop_front();
    }
    Status write_status = ok_status();
    Status read_status = ok_status();
    std::vector<std::string> lines;
    const auto use_files = [&] {
      write_status = write_queued();
      if (reading) read_status = read_files(*reading, &lines);
    };
    if (!co_await on_worker(scope_.loop(), host_->workers(), use_files)) {
      if (scope_.stopping()) break;
      if (reading) readings_.push_front(std::move(*reading));
      co_await scope_.sleep(kAuditRetryNs);
      continue;
    }
    if (!std::exchange(failing_, !write_status.ok()) && failing_) {
      log_line(host_, LogLevel::error, "cannot write the audit file: ", describe(write_status),
               "; the events are only in this log");
    }
    if (reading) reading->done(read_status, lines);
  }
  working_ = false;
}

Status AuditLog::write_queued() {
  std::unique_lock lock(mutex_);
  const auto queued = std::exchange(queued_, {});
  lock.unlock();
  Status result = ok_status();
  for (size_t kind = 0; kind < files_.size(); ++kind) {
    const std::vector<std::string>& events = queued.at(kind);
    const Status status = events.empty() ? ok_status() : files_.at(kind).append(events);
    if (status.ok()) continue;
    result = status;
    dropped_->add(static_cast<double>(events.size()));
  }
  return result;
}

Status AuditLog::read_files(const Reading& reading, std::vector<std::string>* lines) {
  Status result = ok_status();
  for (const AuditKind kind : reading.kinds) {
    const Status status = files_.at(static_cast<size_t>(kind)).read_last(reading.count, lines);
    if (!status.ok()) result = status;
  }
  return result;
}

// Writes what is queued first.
void AuditLog::stop(Stopped stopped) {
  for (const Reading& reading : std::exchange(readings_, {})) {
    reading.done(make_status(StatusCode::cancelled), {});
  }
  {
    const std::lock_guard lock(mutex_);
    closed_ = true;
  }
  scope_.spawn(work());
  scope_.close(std::move(stopped));
}

}  // namespace grey::kv
