// The outcome of a call. Clients compare the messages, so they are exactly those of etcd.
#ifndef GREY_PLUGINS_API_ETCD_CALLS_RPC_STATUS_H_
#define GREY_PLUGINS_API_ETCD_CALLS_RPC_STATUS_H_

#include <cstdint>
#include <string>

#include "grey/kv.h"

namespace grey::etcd {

enum class GrpcCode : uint8_t {
  ok = 0,
  unknown = 2,
  invalid_argument = 3,
  deadline_exceeded = 4,
  not_found = 5,
  permission_denied = 7,
  resource_exhausted = 8,
  failed_precondition = 9,
  out_of_range = 11,
  unimplemented = 12,
  internal = 13,
  unavailable = 14,
  unauthenticated = 16,
};

struct RpcStatus {
  GrpcCode code = GrpcCode::ok;
  std::string message = {};

  bool ok() const { return code == GrpcCode::ok; }
};

// With etcd's prefix.
RpcStatus etcd_error(GrpcCode code, const char* text);
inline RpcStatus invalid_request(const char* text) {
  return etcd_error(GrpcCode::invalid_argument, text);
}
RpcStatus malformed_request();
RpcStatus request_too_large();
RpcStatus too_many_requests();
RpcStatus deadline_exceeded();
RpcStatus no_leader();
RpcStatus server_stopping();

// Of a code of grey/kv_versioned.h.
RpcStatus status_of(KvCode code, const char* message, bool has_token);

// For the JSON gateway.
unsigned http_status_of(GrpcCode code);

}  // namespace grey::etcd

#endif  // GREY_PLUGINS_API_ETCD_CALLS_RPC_STATUS_H_
