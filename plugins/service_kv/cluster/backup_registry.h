// Serves the actions that report, list and forget backup repositories, records their owners, and
// exports their gauges.
// The node that receives a change writes it to the control state.
#ifndef GREY_SERVICE_KV_CLUSTER_BACKUP_REGISTRY_H_
#define GREY_SERVICE_KV_CLUSTER_BACKUP_REGISTRY_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "admin/data_arguments.h"
#include "admin/dispatcher.h"
#include "control/control.h"
#include "control/control_change.h"
#include "layout/backup_reports.h"

namespace grey::kv {

// On loop 0. Changes are batched and paced, because each write of the control state invalidates a
// placement plan that is in progress.
class BackupRegistry final : public JobComponent {
 public:
  struct OwnerQuery {
    // Empty if there is none that still exists.
    std::string owner_in(const ControlState& state) const;

    std::string name;
    std::string claimant;  // unless empty, it becomes the owner if there is none
    std::function<bool(const std::string& identity)> exists;
  };

  BackupRegistry(Host* host, Control* control);

  // The current owner, or nothing if that cannot be confirmed.
  Async<std::optional<std::string>> find_owner(OwnerQuery query, uint64_t deadline_ns);

  void add_actions(ActionDispatcher* actions);
  void set_topology(const std::shared_ptr<const Topology>& topology) override;
  void set_expelled(const std::string& why) override;
  void stop(Stopped stopped) override;

 private:
  struct Change {
    // As ControlWriter::Edit.
    bool attempt(uint64_t now_ms, ControlState* state);
    bool edit(uint64_t now_ms, ControlState* state);
    Document failure() const;

    std::function<void(Document)> respond;
    uint64_t deadline_ns = 0;
    std::string name;
    std::optional<BackupReport> report;
    std::optional<OwnerQuery> query;  // instead of a report; its response is the owner
    ControlChange progress{kBackupReportLevel};
    Document response;  // of the latest attempt
  };

  bool is_serving() const { return serving_ && !scope_.stopping(); }
  Document list() const;
  HandlerResult report(const action::ReportBackup& arguments, const ActionCall& call);
  Async<HandlerResult> forget(const action::ForgetBackup& arguments, const ActionCall& call);
  Async<Document> write_in_batch(Change change);
  Async<Document> respond_once_loaded();
  Async<> load_changes();
  Async<> write_batches();
  Async<KvCode> write_batch();
  void update_gauges();

  Host* const host_;
  Control* const control_;
  BackupReports reports_;
  bool serving_ = false;
  bool loaded_ = false;      // the control state
  bool is_writing_ = false;  // write_batches() is running
  std::vector<Change> waiting_;
  std::vector<Change> batch_;  // being written
  uint64_t next_write_ns_ = 0;
  Alarm next_gauges_{&scope_, [this] { update_gauges(); }};
  const Ref<Instrument> newest_;
  const Ref<Instrument> overdue_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_CLUSTER_BACKUP_REGISTRY_H_
