// What each verb of a transaction does. Validation, permissions, quotas and memory limits all
// follow from this table, so a new verb declares it once.
//
// The rows are also part of the log's format and meaning: never change an existing one.
#ifndef GREY_COMMON_TXN_VERBS_H_
#define GREY_COMMON_TXN_VERBS_H_

#include <array>
#include <cstdint>

#include "grey/kv_txn.h"

namespace grey {

struct TxnVerbTraits {
  bool reads = false;   // its result reveals something of the value, so it needs read permission
  bool writes = false;  // it can change the key
  // It carries a value that is stored, so it can add data and attach a lease.
  bool stores_value = false;
  // Every replica reads the stored value and writes it again, however small the request is. Its log
  // entry therefore has a limit for the size of that value.
  bool rewrites_value = false;
  uint32_t flags = 0;  // the KvTxnFlag values that it accepts

  // Whether it writes a record, which takes a TTL and needs disk space.
  constexpr bool puts() const { return stores_value || rewrites_value; }
};

inline constexpr uint32_t kTxnStoreFlags = kOnlyIfMissing | kOnlyIfPresent | kKeepTtl;
inline constexpr uint32_t kTxnTouchFlags =
    kOnlyIfLasting | kOnlyIfExpiring | kOnlyIfLater | kOnlyIfSooner | kAddTtl;

// In the order of KvTxnVerb.
inline constexpr auto kTxnVerbTraits = std::to_array<TxnVerbTraits>({
    // get
    {.reads = true},
    // put
    {.writes = true, .stores_value = true, .flags = kTxnStoreFlags},
    // erase
    {.writes = true},
    // add, which returns the sum
    {.reads = true, .writes = true, .stores_value = true, .flags = kTxnStoreFlags},
    // append, which returns the length
    {.reads = true,
     .writes = true,
     .stores_value = true,
     .rewrites_value = true,
     .flags = kTxnStoreFlags},
    // touch
    {.writes = true, .rewrites_value = true, .flags = kTxnTouchFlags},
});

constexpr bool is_txn_verb(KvTxnVerb verb) {
  return static_cast<uint32_t>(verb) < kTxnVerbTraits.size();
}

// An unknown verb is assumed to do everything.
constexpr TxnVerbTraits txn_verb_traits(KvTxnVerb verb) {
  if (!is_txn_verb(verb)) return {true, true, true, true, 0};
  return kTxnVerbTraits[static_cast<uint32_t>(verb)];
}

}  // namespace grey

#endif  // GREY_COMMON_TXN_VERBS_H_
