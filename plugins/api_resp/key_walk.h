// Reads the keys of a database in order, a page at a time. Database N shows its keys without their
// prefix, and database 0 skips the prefixes of reserved databases. Markers are never shown.
#ifndef GREY_PLUGINS_API_RESP_KEY_WALK_H_
#define GREY_PLUGINS_API_RESP_KEY_WALK_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "context.h"
#include "databases.h"
#include "grey/kv_ranges.h"

namespace grey::resp {

// In place of a database: every key but the markers, named as in the store.
inline constexpr uint32_t kAllDatabases = kDatabases;

struct KeySource {
  Context* context = nullptr;
  Loop* loop = nullptr;
  Login login;
  uint32_t database = 0;
  bool stale = false;
  KvDemand* demand = nullptr;  // optional; outlives the reads

  // Null if the service does not offer it.
  Ref<KvRanges> ranges() const {
    return login.caller ? query_interface<KvRanges>(login.caller.get()) : Ref<KvRanges>();
  }

  // What the store has in front of the names that a walk uses.
  std::string prefix() const { return database == kAllDatabases ? "" : database_prefix(database); }
};

struct KeyRange {
  std::string start;  // inclusive
  std::string end;    // exclusive; empty: unbounded

  bool empty() const { return !end.empty() && start >= end; }
};

struct PageLimits {
  uint32_t keys = 10'000;
  uint64_t bytes = 1 << 20;  // a page may exceed it by one key
  bool reverse = false;
  uint64_t deadline_ns = 0;  // for finding a leader; 0: the service's default
};

struct KeyPage {
  struct Entry {
    std::string key;
    uint64_t ttl_ms = 0;  // 0: none
  };

  std::optional<StoreError> error;  // with it, the other fields are empty
  std::vector<Entry> entries;
  std::optional<KeyRange> rest;  // the part still to read; only after at least one entry
};

// `done` runs once on the source's loop, for an empty range before this returns. Each reserved
// database in the range adds at most one small read.
void read_keys(const KeySource& source, const KeyRange& range, const PageLimits& limits,
               std::function<void(KeyPage)> done);

}  // namespace grey::resp

#endif  // GREY_PLUGINS_API_RESP_KEY_WALK_H_
