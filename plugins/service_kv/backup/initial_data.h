// Decides what happens to the data that a node's engine holds before the node joins a cluster.
//
// Restored data belongs only to the cluster that is bootstrapped from it, and gets that cluster's
// first revision. A node that is admitted to an existing cluster discards it, since the backup file
// has a copy. Any other data may be a last copy, so it prevents the start.
#ifndef GREY_SERVICE_KV_BACKUP_INITIAL_DATA_H_
#define GREY_SERVICE_KV_BACKUP_INITIAL_DATA_H_

#include <functional>
#include <string>
#include <vector>

#include "grey/host.h"
#include "grey/storage.h"
#include "layout/genesis_record.h"
#include "runtime/component.h"

namespace grey::kv {

// On loop 0.
class InitialData final : public JobComponent {
 public:
  InitialData(Host* host, Storage* storage)
      : JobComponent(host->loop(0)), host_(host), storage_(storage) {}

  // Fails if the engine has data that is neither this node's own nor a complete restore. Blocks.
  Status check(ErrorText* error);

  // Makes restored data fit the cluster of `record`, durably. After a failure or a crash, another
  // call with the same record continues. `done` may run inside the call, and never after stop().
  void prepare(const GenesisRecord& record, std::function<void(Status)> done);

 private:
  Async<Status> discard();
  Async<Status> rewrite();
  Async<Status> rewrite_partition(uint32_t partition);
  Async<Status> write(uint32_t partition, uint64_t index, const WriteOp* ops, size_t count);
  Status remove_restored_files();

  Host* const host_;
  Storage* const storage_;
  std::vector<uint32_t> pending_;  // partitions as the restore left them; the last is in progress
  bool discards_ = false;
  uint64_t restored_index_ = 0;
  uint64_t first_revision_ = 0;
  std::string next_key_;  // in the partition in progress; empty: its first user key
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_BACKUP_INITIAL_DATA_H_
