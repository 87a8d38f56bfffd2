// Builds one child's partition from the records of its parent, in ascending order.
#ifndef GREY_SERVICE_KV_SPLIT_FORK_CHILD_IMPORT_H_
#define GREY_SERVICE_KV_SPLIT_FORK_CHILD_IMPORT_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "grey/glue/ref.h"
#include "grey/storage.h"
#include "layout/slots.h"
#include "runtime/async.h"
#include "shard/arena.h"
#include "shard/inheritance.h"
#include "shard/split_state.h"

namespace grey::kv {

// The records that a forked child has besides its parent's: they say where its loads continue.
std::map<std::string, std::string> own_records_of_fork(const Handover& parent);

class ChildImport {
 public:
  ChildImport(Loop* loop, Ref<StorageImport> import, SlotRange slots, const Handover& parent);

  // Copies the record if the child inherits it.
  void offer(const ScanItem& item, const InheritedRecord& record);
  // The parent has no further records.
  void end_input() { take_own_records(nullptr); }
  // Hands the copies to the engine. After `busy` or `no_space`, it may be called again.
  Async<Status> write();
  // As StorageImport::submit_commit.
  Async<Status> commit();

 private:
  // Those below `key`, or all of them.
  void take_own_records(const ByteView* key);
  void take(ByteView key, ByteView value);

  Loop* const loop_;
  const Ref<StorageImport> import_;
  const SlotRange slots_;
  const std::string resumed_after_;  // the last key that an earlier process has imported
  std::map<std::string, std::string> own_records_;
  Arena arena_;
  std::vector<ScanItem> items_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_SPLIT_FORK_CHILD_IMPORT_H_
