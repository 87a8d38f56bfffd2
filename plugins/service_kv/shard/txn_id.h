// Names and codes shared by all parts of the cross-shard transaction protocol.
#ifndef GREY_SERVICE_KV_TXN_ID_H_
#define GREY_SERVICE_KV_TXN_ID_H_

#include <compare>
#include <cstddef>
#include <cstdint>
#include <string>

#include "grey/glue/wire.h"
#include "grey/kv.h"
#include "shard/internal_codes.h"

namespace grey::kv {

inline constexpr uint32_t kTxnLevel = 3;  // the feature level

// One attempt of a transaction.
struct TxnId {
  uint32_t node = 0;   // the coordinator
  uint32_t nonce = 0;  // of its process, because births can repeat after a clock is set back
  uint64_t birth = 0;  // rises within the process, and follows its wall clock in nanoseconds

  auto operator<=>(const TxnId&) const = default;
  std::string text() const { return std::to_string(node) + "-" + std::to_string(birth); }
};

template <typename Bytes>
void write_txn_id(const TxnId& id, WireWriter<Bytes>* writer) {
  writer->number(id.node);
  writer->number(id.nonce);
  writer->number(id.birth);
}

inline TxnId read_txn_id(WireReader* reader) {
  return {reader->number<uint32_t>(), reader->number<uint32_t>(), reader->number<uint64_t>()};
}

// The list of operations that takes effect.
enum class Branch : uint8_t { none = 0, then = 1, otherwise = 2 };

constexpr Branch branch_for(bool compares_hold) {
  return compares_hold ? Branch::then : Branch::otherwise;
}
// Into an array with one element for each of the two real branches.
constexpr size_t index_of(Branch branch) {
  return branch == Branch::then ? 0 : 1;
}

inline Branch read_branch(WireReader* reader) {
  const auto branch = static_cast<Branch>(reader->number<uint8_t>());
  if (branch > Branch::otherwise) reader->spoil();
  return branch;
}

// A shard other than the home that has prepared a transaction.
struct Participant {
  uint32_t group = 0;
  uint64_t revision = 0;  // of its prepare entry
};

// What a participant must do with a transaction's lock.
struct Resolution {
  TxnId id;
  Branch branch = Branch::none;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_TXN_ID_H_
