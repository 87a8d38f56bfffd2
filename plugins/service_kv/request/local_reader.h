// Reads keys and pages from this node's replica, once routing has decided that it may serve them.
#ifndef GREY_SERVICE_KV_LOCAL_READER_H_
#define GREY_SERVICE_KV_LOCAL_READER_H_

#include <span>

#include "request/operation.h"
#include "request/scan_page.h"
#include "request/shard_replica.h"

namespace grey::kv {

// Gets each operation back through exactly one of the first five methods.
class ReadRouting {
 public:
  virtual void complete(Operation* operation, KvCode code) = 0;
  // Routes it again, possibly to another node.
  virtual void retry(Operation* operation) = 0;
  // Routes it again after the replica's next change.
  virtual void wait(Operation* operation, WaitReason reason) = 0;
  // Starts it again with a new read index, here if possible.
  virtual void confirm_again(Operation* operation) = 0;
  // Routes it again once the replica owns its slots, or a child does.
  virtual void meets_split(Operation* operation) = 0;
  virtual bool stopping() const = 0;

 protected:
  ~ReadRouting() = default;
};

// On the group's loop. The arguments outlive it.
class LocalReader final : private EngineReadHandler {
 public:
  LocalReader(RouteHost* host, ShardReplica* replica, ReadRouting* routing)
      : host_(host), replica_(replica), routing_(routing) {}

  // Any kind of operation that only reads.
  void read(Operation* operation);
  // For a poll instead. `event`: there is nothing to report yet, so call it again later.
  WaitReason poll(Operation* operation);
  // Ends a read that was in the FetchQueue until its deadline.
  void expire(Operation* operation);

 private:
  bool waits_for_locks(Operation* operation, const TxnTable& table);
  bool waits_for_link(Operation* operation);
  void read_for_txn(Operation* operation);
  void read_for_watch(Operation* operation);
  void read_keyspace(Operation* operation);
  void respond_or_repeat(Operation* operation, Status status);
  void read_value(Operation* operation);
  void read_page(Operation* operation);
  void read_records(Operation* operation);
  void read_behind(Operation* operation, ScanArguments arguments, ByteView last);
  void read_on(Operation* operation);
  void folders_read(Operation* operation, Status status, std::span<const ScanItem> items,
                    bool more);
  KeyVisibility visibility(const Operation* operation) const;
  void respond(Operation* operation, Status status);
  void read_failed(Operation* operation, Status status);
  void read_later(Operation* operation);
  void wait_for_engine(Operation* operation);
  bool replica_is_gone(const Operation& operation) const;
  // 0: the key has expired.
  uint64_t time_left_ms(const Operation& operation, ByteView key, ShardTime expires) const;

  void read_resumed(Operation* operation) noexcept override;
  void value_read(Operation* operation, Status status, ByteView value) noexcept override;
  void page_read(Operation* operation, Status status, const ScanItem* items, uint32_t count,
                 bool more) noexcept override;

  RouteHost* const host_;
  ShardReplica* const replica_;
  ReadRouting* const routing_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_LOCAL_READER_H_
