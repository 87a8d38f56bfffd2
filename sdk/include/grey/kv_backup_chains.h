// Continuous backup: a chain of restore points, each stored as the changes since the one before
// (docs/formats/backup.md, "Chains").
#ifndef GREY_KV_BACKUP_CHAINS_H_
#define GREY_KV_BACKUP_CHAINS_H_

#include <cstdint>

#include "grey/kv_backup.h"

namespace grey {

enum class KvChainVerb : uint32_t {
  base = 0,     // all keys, in the form to which increments apply; it needs no chain
  start = 1,    // starts the chain, or starts it again, with an empty increment
  advance = 2,  // acknowledges the point `after`, and returns the increment that follows it
  close = 3,    // stops recording changes for the chain
};

// Grows at the end only. It is copied.
struct KvChainRequest {
  uint32_t struct_size;
  KvChainVerb verb;
  uint8_t chain[16];      // chosen by the client. Zeros close all chains, with cluster write
  uint8_t after[16];      // the id of an increment that the client has stored durably
  uint64_t max_pause_ms;  // 10 to 5,000: how long writes may pause for a consistent point
  // The chain ends if a shard has more unacknowledged bytes, or if no point follows in time.
  uint64_t limit_bytes;
  uint64_t retention_ms;
};

// Obtain it with query() on KvBackups, whose reference count and loop it shares. It needs read
// permission for every key, and feature level 4.
class KvBackupChains : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.kv_backup_chains/1";

  // As KvBackups::open(). A close has no pieces, and neither has an advance if nothing has changed
  // since `after`. condition_failed: the chain has ended, or no further chain can start.
  virtual KvBackup* open(Loop* loop, const KvChainRequest* request,
                         KvBackupSink* sink) noexcept = 0;

 protected:
  ~KvBackupChains() = default;
};

}  // namespace grey

#endif  // GREY_KV_BACKUP_CHAINS_H_
