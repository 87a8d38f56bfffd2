// The result of a keyspace command, between loops and between nodes (docs/formats/keyspaces.md).
#ifndef GREY_SERVICE_KV_SHARD_VERSIONED_KEYSPACE_REPLY_H_
#define GREY_SERVICE_KV_SHARD_VERSIONED_KEYSPACE_REPLY_H_

#include <cstdint>
#include <string>
#include <vector>

#include "grey/glue/bytes.h"
#include "shard/versioned/keyspace_records.h"

namespace grey::kv {

// What an item takes in a reply, beside its key and value.
inline constexpr uint64_t kReplyItemBytes = kItemHeaderBytes + 2 * sizeof(uint32_t);

class KeyspaceReplyWriter {
 public:
  // Only the replica that has proposed an entry needs its reply.
  explicit KeyspaceReplyWriter(bool is_wanted) : is_wanted_(is_wanted) {}

  // A result follows its items. Their number in `result` is ignored.
  void add(const KvVersionedItem& item);
  void add(const KvVersionedResult& result);
  // For so many more bytes of items.
  void reserve(uint64_t bytes);
  uint64_t bytes() const { return item_bytes_; }
  // Unless the code is `ok`, the results are left out. It is the last call.
  Buffer finish(KvCode code, const KeyspaceState& state);

 private:
  const bool is_wanted_;
  Buffer items_;  // after a gap for the head, so that a large reply is not copied
  uint64_t item_bytes_ = 0;
  std::string results_;
  uint32_t item_count_ = 0;  // of the next result
};

// It cannot be copied, because the results point into `items`, and those into `bytes`.
struct KeyspaceReply {
  KeyspaceReply() = default;
  KeyspaceReply(KvCode why, const char* text) : code(why), message(text) {}
  KeyspaceReply(const KeyspaceReply&) = delete;
  KeyspaceReply& operator=(const KeyspaceReply&) = delete;

  [[nodiscard]] bool decode(Buffer encoded);
  // Otherwise it was refused or lost on the way.
  bool is_from_replica() const { return !bytes.empty(); }

  KvCode code = KvCode::ok;
  // These two are not part of the encoding.
  const char* message = "";
  uint32_t leader = 0;
  KeyspaceState state;
  std::vector<KvVersionedResult> results;  // at least one with `ok`
  std::vector<KvVersionedItem> items;
  Buffer bytes;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_SHARD_VERSIONED_KEYSPACE_REPLY_H_
