// The events that KvMachine sends to each of its parts (KvMachine::for_each_part).
#ifndef GREY_SERVICE_KV_SHARD_MACHINE_PART_H_
#define GREY_SERVICE_KV_SHARD_MACHINE_PART_H_

namespace grey::kv {

// A part hides the methods that it needs; the calls are resolved at compile time.
class MachinePart {
 public:
  void batch_begins() {}
  // Adds what the part has changed to the batch, after its last entry.
  void save() {}
  // The engine has the batch.
  void batch_written() {}
  // Drops cached state, because a batch has failed or a snapshot has replaced the data. There is no
  // default: a stale cache would make replicas diverge.
  void invalidate() = delete;
  // Cancels timers before the machine is destroyed.
  void close() {}
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_SHARD_MACHINE_PART_H_
