// A shard's locks, decisions and floors in memory, and how to load them.
#ifndef GREY_SERVICE_KV_TXN_TABLE_H_
#define GREY_SERVICE_KV_TXN_TABLE_H_

#include <functional>
#include <map>
#include <memory>

#include "grey/storage.h"
#include "shard/split_state.h"
#include "shard/txn_records.h"

namespace grey::kv {

struct TxnTable {
  std::map<TxnId, std::unique_ptr<Lock>> locks;
  ClaimIndex<Lock> keys;  // of `locks`
  std::map<TxnId, Decision> decisions;
  std::map<uint32_t, Floor> floors;  // by coordinator
  // The revision of the entry from which erases are recorded for key versions; 0: they are not.
  uint64_t tracked_since = 0;
  // Added to revision_at(), modulo 2^64. It is in this table because, like the locks, it is needed
  // before anything is applied or read, and in backup views.
  uint64_t revision_offset = 0;
  SplitState split;  // likewise
  // The revision at which the shard continued after it last lost history; 0: it has lost none.
  uint64_t intact_since = 0;
  uint64_t floor_lead = 0;  // the cluster's RevisionStart::lead; not stored

  // Decodes and indexes it. There must be no lock with this id.
  Status add_lock(const TxnId& id, std::string record);
  void erase_lock(const TxnId& id);
  // Null if there is none or it is released.
  const Lock* open_lock(const TxnId& id) const;
  Floor floor_of(uint32_t node) const;
};

using SubmitScan = std::function<void(ScanRequest*, ScanDone*)>;
using TxnTableLoaded = std::function<void(Status, TxnTable)>;

// Reads the records page by page through `submit`, from an engine or a view. Calls `done` once.
void load_txn_table(SubmitScan submit, TxnTableLoaded done);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_TXN_TABLE_H_
