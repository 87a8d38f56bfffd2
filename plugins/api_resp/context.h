// What all connections share.
#ifndef GREY_PLUGINS_API_RESP_CONTEXT_H_
#define GREY_PLUGINS_API_RESP_CONTEXT_H_

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "grey/draft/kv_access.h"
#include "grey/draft/kv_txn.h"
#include "grey/glue/kv_calls.h"
#include "grey/glue/ref.h"
#include "grey/host.h"
#include "lock_scripts.h"
#include "scan_places.h"

namespace grey::resp {

// The service as one identity sees it.
struct Login {
  Ref<KvCaller> caller;  // owns the interfaces; null if the service has no access control
  KvService* kv = nullptr;
  KvTxns* txns = nullptr;

  std::string identity() const { return caller ? caller->identity() : ""; }
};

struct Context {
  Host* host = nullptr;
  KvService* kv = nullptr;
  KvTxns* txns = nullptr;
  KvAccess* access = nullptr;  // null: the service has no access control
  std::unique_ptr<KvCalls> calls;
  uint64_t most_bytes = 16 << 20;  // of one command, and of an answer of many values
  std::string version;             // of greyd
  std::function<uint64_t()> clients = [] { return uint64_t{0}; };
  std::atomic<uint64_t> last_id{0};  // of a connection
  ScanPlaces places;
  LockScripts scripts;
  uint64_t seed = 0;  // another with each start of the process
};

}  // namespace grey::resp

#endif  // GREY_PLUGINS_API_RESP_CONTEXT_H_
