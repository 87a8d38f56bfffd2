// Counts clients' requests by keyspace. Series are created on first use.
#ifndef GREY_SERVICE_KV_ACCESS_KEYSPACE_COUNTERS_H_
#define GREY_SERVICE_KV_ACCESS_KEYSPACE_COUNTERS_H_

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "access/declaration.h"
#include "grey/glue/ref.h"
#include "grey/meter.h"
#include "versioned/keyspace_labels.h"

namespace grey::kv {

class KeyspaceCounters {
 public:
  KeyspaceCounters(Meter* meter, uint32_t loops) : meter_(meter), loops_(loops) {}

  // On the loop with that index. `code` is a literal.
  void count(uint32_t loop, std::string_view keyspace, RequestKind kind, const char* code);

 private:
  struct Counter {
    RequestKind kind;
    const char* code;
    Ref<Instrument> instrument;
  };
  using Counters = std::map<std::string, std::vector<Counter>, std::less<>>;  // by label

  Meter* const meter_;
  KeyspaceLabels labels_;
  std::vector<Counters> loops_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_ACCESS_KEYSPACE_COUNTERS_H_
