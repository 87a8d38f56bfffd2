#include "cluster/backup_registry.h"

#include <algorithm>
#include <utility>

#include "cluster/backup_status.h"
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

bool BackupRegistry::Change::edit(uint64_t now_ms, ControlState* state) {
  const bool has_level = state->cluster.level >= kBackupReportLevel;
  too_early =
      state->revision == 0 || (!has_level && state->cluster.next_level >= kBackupReportLevel);
  if (too_early) return false;
  response = {200, "{}"};
  bool changed = false;
  if (!has_level) {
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
    if (!changed && !proposed) {  // an earlier attempt may have erased it
      response = error_document(404, "not_found", "no backup repository is named " + name, false);
    }
  }
  proposed = proposed || changed;
  return changed;
}

Document BackupRegistry::Change::failure() const {
  if (proposed) {
    return error_document(504, "unknown_outcome",
                          "the control group did not confirm the change in time; it is safe to "
                          "retry",
                          false);
  }
  return nobody_leads(too_early ? "the cluster is still raising its feature level"
                                : "the control group has no leader with a quorum");
}

BackupRegistry::BackupRegistry(Host* host, Control* control)
    : host_(host),
      loop_(host->loop(0)),
      control_(control),
      write_timer_(Ref<Timer>::adopt(loop_->make_timer(&write_task_))),
      gauge_timer_(Ref<Timer>::adopt(loop_->make_timer(&gauge_task_))),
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
  add_preview(
      actions, "backups/forget", [this](const VerbRequest& request, const Respond& respond) {
        if (!serving_) return respond(registry_unavailable());
        auto trial = std::make_shared<Change>();
        const std::string problem = parse_repository_name(fields_of(request.body), &trial->name);
        if (!problem.empty()) return respond(error_document(400, "bad_request", problem, false));
        const auto check = [trial](ControlState* state) {
          trial->edit(0, state);
          return false;
        };
        control_->writer()->change(check, request.deadline_ns, [trial, respond](KvCode code) {
          if (code != KvCode::ok || trial->too_early) return respond(trial->failure());
          respond(trial->proposed ? preview_document(true) : trial->response);
        });
      });
}

void BackupRegistry::set_topology(const std::shared_ptr<const Topology>& topology) {
  if (closed_) return;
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
  if (!reports_.empty()) gauge_timer_->arm(loop_->now_ns() + kBackupGaugePeriodNs);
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

void BackupRegistry::find_owner(const OwnerQuery& query, uint64_t deadline_ns,
                                const std::function<void(std::optional<std::string>)>& done) {
  Change change;
  change.respond = [done](Document response) {
    done(response.http_status == 200 ? std::optional(std::move(response.json)) : std::nullopt);
  };
  change.deadline_ns = deadline_ns;
  change.query = query;
  add(std::move(change));
}

void BackupRegistry::add(Change change) {
  if (!is_serving()) return change.respond(registry_unavailable());
  if (waiting_.size() + batch_.size() >= kMaxWaitingReports) {
    return change.respond(error_document(429, "busy", "too many backup reports are waiting", true));
  }
  waiting_.push_back(std::move(change));
  if (batch_.empty()) write_timer_->arm(std::max(next_write_ns_, loop_->now_ns()));
}

void BackupRegistry::write() {
  batch_ = std::exchange(waiting_, {});
  uint64_t deadline_ns = loop_->now_ns() + kReportAttemptNs;
  for (const Change& change : batch_) deadline_ns = std::min(deadline_ns, change.deadline_ns);
  const auto edit = [this](ControlState* state) {
    const uint64_t now_ms = host_->clock()->wall_ms();
    bool changed = false;
    for (Change& change : batch_) changed = change.edit(now_ms, state) || changed;
    return changed;
  };
  control_->writer()->change(edit, deadline_ns, [this](KvCode code) { written(code); });
}

// Reads the control state first, so that this node shows the changes once it has responded.
void BackupRegistry::written(KvCode code) {
  if (code != KvCode::ok || std::ranges::none_of(batch_, &Change::proposed)) {
    return finish_batch(code);
  }
  control_->writer()->change([](ControlState*) { return false; }, loop_->now_ns(),
                             [this](KvCode) { finish_batch(KvCode::ok); });
}

void BackupRegistry::finish_batch(KvCode code) {
  next_write_ns_ = loop_->now_ns() + kReportWritePauseNs;
  std::vector<Change> retries;
  for (Change& change : std::exchange(batch_, {})) {
    if (code == KvCode::ok && !change.too_early) {
      change.respond(change.response);
    } else if (closed_ || change.deadline_ns <= next_write_ns_) {
      change.respond(change.failure());
    } else {
      retries.push_back(std::move(change));
    }
  }
  waiting_.insert(waiting_.begin(), retries.begin(), retries.end());
  if (!waiting_.empty()) write_timer_->arm(next_write_ns_);
}

void BackupRegistry::set_expelled(const std::string& /*why*/) {
  closed_ = true;
  write_timer_ = {};
  gauge_timer_ = {};
  for (const Change& change : std::exchange(waiting_, {})) {
    change.respond(change.proposed ? change.failure() : registry_unavailable());
  }
}

// The control writer stops later, and then ends the batch.
void BackupRegistry::stop(Stopped stopped) {
  set_expelled("");
  stopped();
}

}  // namespace grey::kv
