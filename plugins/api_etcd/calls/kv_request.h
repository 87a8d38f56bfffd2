// Validates a request of the KV service as etcd does, and translates it into operations.
#ifndef GREY_PLUGINS_API_ETCD_CALLS_KV_REQUEST_H_
#define GREY_PLUGINS_API_ETCD_CALLS_KV_REQUEST_H_

#include <cstdint>
#include <string_view>
#include <vector>

#include "calls/rpc_status.h"
#include "grey/kv_versioned.h"
#include "wire/schema.h"

namespace grey::etcd {

struct KvProgram {
  std::vector<KvVersionedOperation> operations;  // they borrow the request's bytes
  bool is_serializable = true;                   // all its ranges are
};

// `message` is a range, put, delete or txn request.
RpcStatus decode_kv_request(Message message, std::string_view bytes, uint32_t max_txn_ops,
                            KvProgram* out);

}  // namespace grey::etcd

#endif  // GREY_PLUGINS_API_ETCD_CALLS_KV_REQUEST_H_
