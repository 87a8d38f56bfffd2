// Counts clients' requests by keyspace. Series are created on first use, and go with their
// keyspace. This node may have no replica of it, so each loop asks the shards.
#ifndef GREY_SERVICE_KV_ACCESS_KEYSPACE_COUNTERS_H_
#define GREY_SERVICE_KV_ACCESS_KEYSPACE_COUNTERS_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "access/declaration.h"
#include "grey/glue/ref.h"
#include "grey/meter.h"
#include "runtime/scope.h"
#include "versioned/keyspace_labels.h"

namespace grey::kv {

class Router;

// On the router's loop. The arguments outlive it, and it outlives the router's jobs.
class KeyspaceCounters {
 public:
  KeyspaceCounters(Meter* meter, KeyspaceLabels* labels, Router* router)
      : meter_(meter), labels_(labels), router_(router) {}

  // `code` is a literal. `exists`: the request has found the keyspace.
  void count(std::string_view keyspace, RequestKind kind, const char* code, bool exists);

 private:
  struct Counter {
    RequestKind kind;
    const char* code;
    Ref<Instrument> instrument;
  };
  struct Keyspace {
    KeyspaceLabels::Claim label;  // null for kOtherKeyspaces
    bool was_found = false;       // since the last check
    std::vector<Counter> counters = {};
  };
  using Names = std::set<std::string, std::less<>>;

  Async<> check_keyspaces();
  Async<> forget_missing(uint32_t group, Names names);

  Meter* const meter_;
  KeyspaceLabels* const labels_;
  Router* const router_;
  std::map<std::string, Keyspace, std::less<>> keyspaces_;  // by label
  bool is_checking_ = false;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_ACCESS_KEYSPACE_COUNTERS_H_
