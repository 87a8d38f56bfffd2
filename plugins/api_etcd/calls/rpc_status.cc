#include "calls/rpc_status.h"

#include <string_view>

#include "grey/common/client_identity.h"
#include "grey/kv_access.h"
#include "grey/kv_versioned.h"
#include "grey/kv_watch.h"

namespace grey::etcd {

RpcStatus etcd_error(GrpcCode code, const char* text) {
  return {code, std::string("etcdserver: ") + text};
}

RpcStatus malformed_request() {
  return {GrpcCode::internal, "grpc: failed to unmarshal the received message"};
}

RpcStatus request_too_large() {
  return invalid_request("request is too large");
}

RpcStatus too_many_requests() {
  return etcd_error(GrpcCode::resource_exhausted, "too many requests");
}

RpcStatus deadline_exceeded() {
  return {GrpcCode::deadline_exceeded, "context deadline exceeded"};
}

RpcStatus no_leader() {
  return etcd_error(GrpcCode::unavailable, "no leader");
}

RpcStatus server_stopping() {
  return etcd_error(GrpcCode::unavailable, "server stopped");
}

RpcStatus status_of(KvCode code, const char* message, bool has_token) {
  switch (static_cast<uint32_t>(code)) {
    case kKvCompacted:
      return etcd_error(GrpcCode::out_of_range, "mvcc: required revision has been compacted");
    case kKvFutureRevision:
      return etcd_error(GrpcCode::out_of_range, "mvcc: required revision is a future revision");
    case kKvNoLease:
      return etcd_error(GrpcCode::not_found, "requested lease not found");
    case kKvLeaseExists:
      return etcd_error(GrpcCode::failed_precondition, "lease already exists");
    case kKvNoKeyspace:
      return {GrpcCode::failed_precondition, message};
    case kKvForbidden:
      return etcd_error(GrpcCode::permission_denied, "permission denied");
    case kKvUnauthenticated:
      // After etcd's error, a client would only sign in again.
      if (std::string_view(message) == kTokenNeedsTls) {
        return {GrpcCode::failed_precondition, message};
      }
      return has_token ? etcd_error(GrpcCode::unauthenticated, "invalid auth token")
                       : invalid_request("user name is empty");
    default:
      break;
  }
  switch (code) {
    case KvCode::ok:
      return {};
    case KvCode::not_found:
      return invalid_request("key not found");
    case KvCode::bad_request:
    case KvCode::too_large:
      return {GrpcCode::invalid_argument, message};
    case KvCode::busy:
      return too_many_requests();
    case KvCode::no_space:
      return etcd_error(GrpcCode::resource_exhausted, "mvcc: database space exceeded");
    case KvCode::read_only:
    case KvCode::no_quorum:
      return no_leader();
    case KvCode::unknown_outcome:
      return etcd_error(GrpcCode::unavailable, "request timed out");
    case KvCode::starting:
      return {GrpcCode::unavailable, message};
    case KvCode::not_implemented:
      return {GrpcCode::failed_precondition, message};
    default:
      return {GrpcCode::internal, message};
  }
}

unsigned http_status_of(GrpcCode code) {
  switch (code) {
    case GrpcCode::ok:
      return 200;
    case GrpcCode::invalid_argument:
    case GrpcCode::failed_precondition:
    case GrpcCode::out_of_range:
      return 400;
    case GrpcCode::unauthenticated:
      return 401;
    case GrpcCode::permission_denied:
      return 403;
    case GrpcCode::not_found:
      return 404;
    case GrpcCode::resource_exhausted:
      return 429;
    case GrpcCode::unimplemented:
      return 501;
    case GrpcCode::unavailable:
      return 503;
    case GrpcCode::deadline_exceeded:
      return 504;
    case GrpcCode::unknown:
    case GrpcCode::internal:
      break;
  }
  return 500;
}

}  // namespace grey::etcd
