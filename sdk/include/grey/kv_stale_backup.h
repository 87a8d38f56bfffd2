// Backups that need no quorum. An optional interface of KvBackups: query that object for it.
#ifndef GREY_KV_STALE_BACKUP_H_
#define GREY_KV_STALE_BACKUP_H_

#include "grey/kv_backup.h"

namespace grey {

class KvStaleBackups : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.kv_stale_backups/1";

  // Like KvBackups::open, but copies each shard from the reachable replica with the newest log,
  // uncommitted entries included. The result is not a point-in-time copy, and its heading records
  // what it may lack (docs/formats/backup.md). Writes do not wait.
  virtual KvBackup* open(Loop* loop, KvBackupSink* sink) noexcept = 0;

 protected:
  ~KvStaleBackups() = default;
};

}  // namespace grey

#endif  // GREY_KV_STALE_BACKUP_H_
