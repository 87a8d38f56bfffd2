// Fills the storage engine of a node that has no data from a backup, offline.
//
// The shards are cut anew, for whatever the configuration says. All keys get one revision that is
// above all that the old cluster can have given out, and each shard's log begins behind it: so no
// client of that cluster sees time run backwards, also where it has seen what was written after the
// backup.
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
