// The service's backup interfaces.
#ifndef GREY_SERVICE_KV_BACKUP_FACE_H_
#define GREY_SERVICE_KV_BACKUP_FACE_H_

#include <cstring>

#include "backup/backups.h"
#include "grey/draft/kv_stale_backup.h"
#include "grey/glue/plugin.h"

namespace grey::kv {

// `backups` is the plugin's member, which is set when the plugin starts.
template <typename Interface, KvConsistency kConsistency>
class BackupOpener : public InterfaceOf<Interface> {
 public:
  BackupOpener(Object* plugin, Backups* const* backups)
      : InterfaceOf<Interface>(plugin), backups_(backups) {}
  KvBackup* open(Loop* loop, KvBackupSink* sink) noexcept override {
    return (*backups_)->open(loop, kConsistency, sink);
  }

 protected:
  ~BackupOpener() = default;

 private:
  Backups* const* backups_;
};

class BackupFace final : public BackupOpener<KvBackups, KvConsistency::linearizable> {
 public:
  BackupFace(Object* plugin, Backups* const* backups)
      : BackupOpener(plugin, backups), stale_(plugin, backups) {}

  Object* query(const char* interface_id) noexcept override {
    if (std::strcmp(interface_id, KvStaleBackups::kInterfaceId) != 0) {
      return BackupOpener::query(interface_id);
    }
    retain();
    return &stale_;
  }

 private:
  struct Stale final : BackupOpener<KvStaleBackups, KvConsistency::stale> {
    using BackupOpener::BackupOpener;
  };

  Stale stale_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_BACKUP_FACE_H_
