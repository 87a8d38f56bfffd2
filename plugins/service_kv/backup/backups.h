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
class Backups final : public Component, private BackupHost, private Task {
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
  void let_go();
  void begin(const std::shared_ptr<Line>& line);
  void ended(const std::shared_ptr<Line>& line, KvCode code, std::string message);
  void read_page(ViewPageRequest request, std::function<void(ViewPage)> done);
  void offered(uint32_t node, const StaleOffer& offer);
  bool on_page_request(const PeerMessage& message);

  bool ask_offer(uint32_t node, const FenceId& backup) override;
  void lease(const FenceId& fence, uint64_t duration_ns) override;
  std::string access_rules() override { return shared_->access_rules(); }
  void run() noexcept override;

  RouterShared* shared_;
  LastBackup* last_backup_;
  Host* host_;
  Loop* loop_;
  std::shared_ptr<const Topology> topology_;
  FrozenViews views_;
  StaleViews stale_views_;
  JournalGuard journal_guard_;
  std::vector<std::shared_ptr<BackupJob>> jobs_;
  Ref<Timer> timer_;
  Ref<Instrument> made_;
  Ref<Instrument> failed_;
  uint32_t under_way_ = 0;  // with the engine here
  Stopped stop_done_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_BACKUPS_H_
