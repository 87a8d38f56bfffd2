#include "cluster/backup_registry.h"

#include <algorithm>
#include <boost/json.hpp>
#include <utility>

#include "cluster/backup_status.h"

namespace grey::kv {
namespace {

constexpr uint64_t kReportWritePauseNs = 250'000'000;
constexpr uint64_t kReportAttemptNs = 2'000'000'000;
constexpr uint64_t kBackupGaugePeriodNs = 5'000'000'000;
constexpr size_t kMaxWaitingReports = 64;

Document registry_unavailable() {
  return error_document(503, "starting",
                        "this node has not loaded the cluster state, or is not a member", true);
}

Ref<Instrument> backup_gauge(Host* host, const char* name, const char* help) {
  return Ref<Instrument>::adopt(
      host->meter()->instrument(MetricKind::gauge, name, help, "", nullptr, 0));
}

}  // namespace

std::string BackupRegistry::OwnerQuery::owner_in(const ControlState& state) const {
  const std::string owner = backup_owner_of(state, name);
  return !owner.empty() && exists(owner) ? owner : "";
}

bool BackupRegistry::Change::attempt(uint64_t now_ms, ControlState* state) {
  return progress.attempt(std::bind_front(&Change::edit, this, now_ms), state);
}

bool BackupRegistry::Change::edit(uint64_t now_ms, ControlState* state) {
  response = {200, "{}"};
  bool changed = false;
  if (query) {
    response.json = query->owner_in(*state);
    changed = response.json.empty() && !query->claimant.empty();
    if (changed) set_backup_owner(query->name, query->claimant, now_ms, state);
  } else {
    const BackupReportOutcome outcome = store_backup_report(name, *report, now_ms, state);
    changed = outcome == BackupReportOutcome::stored;
    if (outcome == BackupReportOutcome::too_many) {
      response =
          error_document(413, "too_large",
                         "the cluster already tracks " + std::to_string(kMaxBackupRepositories) +
                             " scheduled repositories; remove one with greyctl cluster set "
                             "--forget-repository NAME",
                         false);
    }
  }
  return changed;
}

Document BackupRegistry::Change::failure() const {
  return change_failure(progress.outcome(KvCode::no_quorum));
}

BackupRegistry::BackupRegistry(Host* host, Control* control)
    : JobComponent(host->loop(0)),
      host_(host),
      control_(control),
      newest_(backup_gauge(host, "grey_kv_restore_point_timestamp_seconds",
                           "Unix time of the newest restore point stored in any backup "
                           "repository; 0 if none was reported.")),
      overdue_(backup_gauge(host, "grey_kv_backup_repositories_overdue",
                            "Backup repositories whose newest restore point is older than their "
                            "schedule allows.")) {}

void BackupRegistry::add_actions(ActionDispatcher* actions) {
  actions->serve<action::ListBackups>(&scope_, [this](const auto&, const auto&) { return list(); });
  actions->serve<action::ReportBackup>(&scope_, std::bind_front(&BackupRegistry::report, this));
  actions->serve<action::ForgetBackup>(&scope_, std::bind_front(&BackupRegistry::forget, this));
}

void BackupRegistry::set_topology(const std::shared_ptr<const Topology>& topology) {
  if (scope_.stopping()) return;
  serving_ = true;
  loaded_ = topology->control->revision != 0;
  reports_ = backup_reports_of(*topology->control);
  update_gauges();
}

void BackupRegistry::update_gauges() {
  const uint64_t now_ms = host_->clock()->wall_ms();
  newest_->set(static_cast<double>(newest_restore_point_ms(reports_)) / 1000);
  overdue_->set(static_cast<double>(std::ranges::count_if(
      reports_, [now_ms](const auto& each) { return each.second.is_overdue(now_ms); })));
  if (!reports_.empty()) next_gauges_.set(kBackupGaugePeriodNs);
}

Document BackupRegistry::list() const {
  if (!is_serving() || !loaded_) return registry_unavailable();
  const uint64_t now_ms = host_->clock()->wall_ms();
  boost::json::object out;
  out["backups"] = describe_backup_reports(reports_, now_ms);
  out["as_of_ms"] = now_ms;
  return {200, boost::json::serialize(out)};
}

HandlerResult BackupRegistry::report(const action::ReportBackup& arguments,
                                     const ActionCall& call) {
  Change change;
  change.name = arguments.name;
  change.deadline_ns = call.deadline_ns();
  std::string problem = check_repository_name(arguments.name);
  if (problem.empty()) {
    problem = make_backup_report(arguments, host_->clock()->wall_ms(), &change.report.emplace());
  }
  if (!problem.empty()) return bad_request(problem);
  return PlannedChange{.finish = [this, change](bool) { return write_in_batch(change); }};
}

Async<HandlerResult> BackupRegistry::forget(const action::ForgetBackup& arguments,
                                            const ActionCall& call) {
  const std::string problem = check_repository_name(arguments.name);
  if (!problem.empty()) co_return bad_request(problem);
  if (is_writing_) {
    // A report that is still queued would bring the repository back. This query queues behind it.
    const OwnerQuery barrier{arguments.name, "", [](const std::string&) { return true; }};
    const std::optional<std::string> owner = co_await find_owner(barrier, call.deadline_ns());
    if (!owner) co_return nobody_leads("earlier backup reports have not been stored yet");
  }
  PlannedChange change;
  change.edit = [name = arguments.name](ControlState* state, bool is_retry) -> EditResult {
    const bool had_owner = erase_backup_owner(name, state);
    const bool existed = erase_backup_report(name, state) || had_owner;
    if (existed || is_retry) return existed;
    return error_document(KvCode::not_found, "no backup repository is named " + name);
  };
  change.finish = [this](bool) { return respond_once_loaded(); };
  co_return change;
}

Async<Document> BackupRegistry::respond_once_loaded() {
  co_await load_changes();
  co_return Document{200, "{}"};
}

// Reads the control state, so that this node shows the changes once it has responded.
Async<> BackupRegistry::load_changes() {
  const auto read = [](ControlState*) { return false; };
  co_await control_->writer()->change(read, scope_.now_ns());
}

Async<std::optional<std::string>> BackupRegistry::find_owner(OwnerQuery query,
                                                             uint64_t deadline_ns) {
  Change change;
  change.deadline_ns = deadline_ns;
  change.query = std::move(query);
  Document response = co_await write_in_batch(std::move(change));
  if (response.http_status != 200) co_return std::nullopt;
  co_return std::move(response.json);
}

Async<Document> BackupRegistry::write_in_batch(Change change) {
  if (!is_serving()) co_return registry_unavailable();
  if (waiting_.size() + batch_.size() >= kMaxWaitingReports) {
    co_return error_document(KvCode::busy, "too many backup reports are waiting");
  }
  Awaited<Document> responded;
  change.respond = responded.callback();
  waiting_.push_back(std::move(change));
  if (!is_writing_) scope_.spawn(write_batches());
  co_return co_await responded;
}

Async<> BackupRegistry::write_batches() {
  is_writing_ = true;
  while (!waiting_.empty()) {
    if (!co_await scope_.sleep_until(std::max(next_write_ns_, scope_.now_ns()))) break;
    batch_ = std::exchange(waiting_, {});
    const KvCode code = co_await write_batch();
    next_write_ns_ = scope_.now_ns() + kReportWritePauseNs;
    std::vector<Change> written = std::exchange(batch_, {});
    std::vector<Change> retries;
    for (Change& change : written) {
      if (change.progress.outcome(code) == ChangeOutcome::confirmed) {
        change.respond(change.response);
      } else if (scope_.stopping() || change.deadline_ns <= next_write_ns_) {
        change.respond(change.failure());
      } else {
        retries.push_back(std::move(change));
      }
    }
    waiting_.insert(waiting_.begin(), retries.begin(), retries.end());
  }
  is_writing_ = false;
}

Async<KvCode> BackupRegistry::write_batch() {
  uint64_t deadline_ns = scope_.now_ns() + kReportAttemptNs;
  for (const Change& change : batch_) deadline_ns = std::min(deadline_ns, change.deadline_ns);
  const auto edit = [this](ControlState* state) {
    const uint64_t now_ms = host_->clock()->wall_ms();
    bool changed = false;
    for (Change& change : batch_) changed = change.attempt(now_ms, state) || changed;
    return changed;
  };
  const KvCode code = co_await control_->writer()->change(edit, deadline_ns);
  if (code == KvCode::ok &&
      std::ranges::any_of(batch_, &ControlChange::proposed, &Change::progress)) {
    co_await load_changes();
  }
  co_return code;
}

void BackupRegistry::set_expelled(const std::string& /*why*/) {
  scope_.stop();
  for (const Change& change : std::exchange(waiting_, {})) {
    change.respond(change.progress.proposed() ? change.failure() : registry_unavailable());
  }
}

// The control writer stops later, and then ends the batch.
void BackupRegistry::stop(Stopped stopped) {
  set_expelled("");
  scope_.close(std::move(stopped));
}

}  // namespace grey::kv
