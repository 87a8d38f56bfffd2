#include "cluster/backup_registry.h"

#include <algorithm>
#include <utility>

#include "cluster/backup_status.h"
#include "cluster/change_failure.h"
#include "cluster/previews.h"
#include "cluster/verb_fields.h"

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

// A one-off backup claims nothing, so an operator's trial does not lock an agent out.
RepositoryUse reported_repository(const VerbRequest& request) {
  const boost::json::object fields = fields_of(request.body);
  RepositoryUse use;
  BackupReport report;
  if (!parse_repository_name(fields, &use.name).empty()) return {};
  use.claims = parse_backup_report(fields, INT64_MAX, &report).empty() && report.is_scheduled();
  return use;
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
  if (state->cluster.level < kBackupReportLevel) {
    response = error_document(501, "not_implemented",
                              "backup reports require feature level 4; upgrade all nodes, then run "
                              "greyctl cluster finalize",
                              false);
  } else if (query) {
    response.json = query->owner_in(*state);
    changed = response.json.empty() && !query->claimant.empty();
    if (changed) set_backup_owner(query->name, query->claimant, now_ms, state);
  } else if (report) {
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
  } else {
    changed = erase_backup_owner(name, state);
    changed = erase_backup_report(name, state) || changed;
    if (!changed && !progress.proposed()) {  // an earlier attempt may have erased it
      response = error_document(404, "not_found", "no backup repository is named " + name, false);
    }
  }
  return changed;
}

Document BackupRegistry::Change::failure() const {
  const ChangeOutcome outcome = progress.outcome(KvCode::no_quorum);
  if (outcome != ChangeOutcome::level_pending) return change_failure(outcome);
  return nobody_leads("the cluster is still raising its feature level");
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

void BackupRegistry::add_actions(AdminTable* actions) {
  using Respond = AdminOperation::Respond;
  const auto listing = [this](const VerbRequest&, const Respond& respond) { respond(list()); };
  const auto change = [this](bool forgets) {
    return [this, forgets](const VerbRequest& request, const Respond& respond) {
      enqueue(request, respond, forgets);
    };
  };
  actions->insert({
      {"backups/list", {KvPermission::cluster_read, AdminKind::report, listing}},
      // Not a `change`: a report every minute would crowd out the audit log.
      {"backups/report",
       {KvPermission::read_all, AdminKind::report, change(false), reported_repository}},
      {"backups/forget", {KvPermission::cluster_write, AdminKind::change, change(true)}},
  });
  add_preview(actions, "backups/forget",
              [this](const VerbRequest& request, const Respond& respond) {
                scope_.spawn(preview_forget(request), respond);
              });
}

Async<Document> BackupRegistry::preview_forget(VerbRequest request) {
  if (!serving_) co_return registry_unavailable();
  Change trial;
  const std::string problem = parse_repository_name(fields_of(request.body), &trial.name);
  if (!problem.empty()) co_return error_document(400, "bad_request", problem, false);
  const auto check = [&trial](ControlState* state) {
    trial.attempt(0, state);
    return false;
  };
  const KvCode code = co_await control_->writer()->change(check, request.deadline_ns);
  if (trial.progress.outcome(code) != ChangeOutcome::confirmed) co_return trial.failure();
  co_return trial.progress.proposed() ? preview_document(true) : trial.response;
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

void BackupRegistry::enqueue(const VerbRequest& request, const AdminOperation::Respond& respond,
                             bool forgets) {
  const boost::json::object fields = fields_of(request.body);
  Change change;
  change.respond = respond;
  change.deadline_ns = request.deadline_ns;
  std::string problem = parse_repository_name(fields, &change.name);
  if (problem.empty() && !forgets) {
    problem = parse_backup_report(fields, host_->clock()->wall_ms(), &change.report.emplace());
  }
  if (!problem.empty()) return respond(error_document(400, "bad_request", problem, false));
  add(std::move(change));
}

Async<std::optional<std::string>> BackupRegistry::find_owner(OwnerQuery query,
                                                             uint64_t deadline_ns) {
  Awaited<Document> responded;
  Change change;
  change.respond = responded.callback();
  change.deadline_ns = deadline_ns;
  change.query = std::move(query);
  add(std::move(change));
  Document response = co_await responded;
  if (response.http_status != 200) co_return std::nullopt;
  co_return std::move(response.json);
}

void BackupRegistry::add(Change change) {
  if (!is_serving()) return change.respond(registry_unavailable());
  if (waiting_.size() + batch_.size() >= kMaxWaitingReports) {
    return change.respond(error_document(429, "busy", "too many backup reports are waiting", true));
  }
  waiting_.push_back(std::move(change));
  if (!is_writing_) scope_.spawn(write_batches());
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
    // Reads the control state, so that this node shows the changes once it has responded.
    const auto read = [](ControlState*) { return false; };
    co_await control_->writer()->change(read, scope_.now_ns());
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
