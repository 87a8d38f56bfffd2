// Fills the storage engine of a node that has no data from a backup, offline.
//
// The shards are cut anew, for whatever the configuration says. All keys get a provisional
// revision, which stands for the cluster's first one (restoring/restored_storage.h).
#ifndef GREY_SERVICE_KV_RESTORE_H_
#define GREY_SERVICE_KV_RESTORE_H_

#include "grey/glue/plugin.h"
#include "grey/restorer.h"

namespace grey::kv {

class BackupRestorer final : public InterfaceOf<Restorer> {
 public:
  BackupRestorer(Object* owner, Host* host) : InterfaceOf<Restorer>(owner), host_(host) {}

  Status restore(uint32_t number, RestoreObserver* observer, ErrorText* outcome) noexcept override;

 private:
  Host* host_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_RESTORE_H_
