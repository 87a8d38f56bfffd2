// What a client's request declares about itself. admission.h derives every protection from it.
#ifndef GREY_SERVICE_KV_ACCESS_DECLARATION_H_
#define GREY_SERVICE_KV_ACCESS_DECLARATION_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>

namespace grey::kv {

// Each has a row in kRequestKinds.
enum class RequestKind : uint8_t {
  get,
  put,
  erase,
  range,
  txn,
  lease,
  lease_listing,
  watch,
  keyspace_read,
  keyspace_write,
  keyspace_lease,
  keyspace_watch,
};

struct RequestTraits {
  const char* name;         // in metrics and the audit log
  bool is_write = false;    // without access rules, it gets read_only instead of no_quorum
  bool is_ordered = false;  // it must not overtake requests that wait for the rules
  bool is_stream = false;   // its duration is not a latency
};

inline constexpr std::array<RequestTraits, 12> kRequestKinds = {{
    {.name = "get", .is_ordered = true},
    {.name = "put", .is_write = true, .is_ordered = true},
    {.name = "delete", .is_write = true, .is_ordered = true},
    {.name = "range", .is_ordered = true},
    {.name = "txn", .is_write = true, .is_ordered = true},
    {.name = "lease", .is_write = true},
    {.name = "lease listing"},
    {.name = "watch", .is_stream = true},
    {.name = "keyspace read"},
    {.name = "keyspace write", .is_write = true},
    {.name = "keyspace lease", .is_write = true},
    {.name = "keyspace watch", .is_stream = true},
}};

inline const RequestTraits& traits_of(RequestKind kind) {
  return kRequestKinds.at(static_cast<size_t>(kind));
}

enum class KeyExtent : uint8_t {
  key,
  range,   // up to `end`, or all later keys if that is empty
  prefix,  // all keys with it
  any,     // some key with this prefix, whichever the client has the permission for
};

enum KeyEffect : uint8_t {
  kReadsKey = 1,
  kWritesKey = 2,
  kProbesKey = 4,   // learns whether it exists and its revision, as any reader or writer can
  kAddsData = 8,    // a quota may refuse it
  kIsAudited = 16,  // it destroys data in bulk
  kIsSampled = 32,  // counts for the busiest clients, and a single key for the busiest keys
};

// The texts are borrowed.
struct KeyUse {
  std::string_view key;
  uint32_t effects = 0;  // KeyEffect
  KeyExtent extent = KeyExtent::key;
  std::string_view end = {};        // of a range; otherwise a detail for the audit log
  const char* operation = nullptr;  // in the audit log, if not the request's name

  bool has(KeyEffect effect) const { return (effects & effect) != 0; }
};

struct Declaration {
  // Of all branches, because the one that runs would reveal the result of the compares.
  std::span<const KeyUse> uses;
  uint64_t requests = 1;  // against the rate limit
  bool is_stale_read = false;
  bool keeps_lease = false;  // a keep-alive or a revoke, which have a rate of their own
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_ACCESS_DECLARATION_H_
