// The backups that are being made on this node, and this node's share in those of others.
#ifndef GREY_SERVICE_KV_BACKUPS_H_
#define GREY_SERVICE_KV_BACKUPS_H_

#include <memory>
#include <string>
#include <vector>

#include "backup/backup_job.h"
#include "backup/frozen_views.h"
#include "backup/journal_guard.h"
#include "backup/last_backup.h"
#include "backup/stale_views.h"
#include "grey/kv_backup.h"
#include "runtime/component.h"

namespace grey::kv {

// On loop 0, unless it says otherwise.
class Backups final : public JobComponent, private BackupHost {
 public:
  Backups(RouterShared* shared, LastBackup* last_backup);

  void set_topology(const std::shared_ptr<const Topology>& topology) override;
  FrozenViews* views() { return &views_; }

  // See KvBackups::open. On `loop`.
  KvBackup* open(Loop* loop, const BackupRequest& request, KvBackupSink* sink);

  void listen(PeerRpc* rpc) override;

  // Ends all backups. `stopped` when nothing here asks the engine any more.
  void stop(Stopped stopped) override;

 private:
  struct Line;
  class Handle;

  void forget_restore();
  Async<> drop_partition(uint32_t group);
  Async<> run_backup(std::shared_ptr<Line> line);
  void ended(const std::shared_ptr<Line>& line, KvCode code, std::string message);
  Async<> serve_page(uint32_t from, ViewPageRequest request);
  // These two run on the group's loop, which is that of `home`.
  Async<> read_page(Router* home, const ViewPageRequest& request, ViewPage* page);
  Async<ViewPage> read_view(Scope* home, const ViewPageRequest& request, FencedView view);

  bool ask_offer(uint32_t node, const FenceId& backup) override;
  void lease(const FenceId& fence, uint64_t duration_ns) override;
  std::string access_rules() override { return shared_->access_rules(); }

  RouterShared* shared_;
  LastBackup* last_backup_;
  Host* host_;
  std::shared_ptr<const Topology> topology_;
  FrozenViews views_;
  StaleViews stale_views_;
  JournalGuard journal_guard_;
  std::vector<BackupJob*> jobs_;
  Ref<Instrument> made_;
  Ref<Instrument> failed_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_BACKUPS_H_
