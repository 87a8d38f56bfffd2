// The database as `greyctl fsck` and `repair` see it.
#ifndef GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_UPKEEP_H_
#define GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_UPKEEP_H_

#include "grey/accepted_loss.h"
#include "grey/glue/plugin.h"
#include "grey/maintenance.h"

namespace grey::rocks {

inline constexpr char kDatabaseFolder[] = "rocksdb";

// A damaged database is moved away as a whole: RocksDB's own repair keeps what it can read, older
// values included, which nobody could tell from what counts. The consensus log and the other
// replicas bring everything again. Only where nobody has better it is asked for its remains.
class RocksUpkeep final : public InterfaceOf<Maintenance> {
 public:
  RocksUpkeep(Object* owner, Host* host) : InterfaceOf(owner), host_(host), salvage_(owner, host) {}

  Status check(Examiner* examiner, ErrorText* error) noexcept override;
  Status repair(Examiner* examiner, ErrorText* error) noexcept override;

  grey::Salvage* salvage() { return &salvage_; }

 private:
  // Keeps the tables that can be read as a whole. Of keys that had changed in another one an older
  // value may come back.
  class Remains final : public InterfaceOf<grey::Salvage> {
   public:
    Remains(Object* owner, Host* host) : InterfaceOf(owner), host_(host) {}
    Status salvage(Examiner* examiner, ErrorText* error) noexcept override;

   private:
    Host* host_;
  };

  Host* host_;
  Remains salvage_;
};

}  // namespace grey::rocks

#endif  // GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_UPKEEP_H_
