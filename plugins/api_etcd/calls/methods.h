// The methods of etcd's API, by their gRPC and gateway paths.
#ifndef GREY_PLUGINS_API_ETCD_CALLS_METHODS_H_
#define GREY_PLUGINS_API_ETCD_CALLS_METHODS_H_

#include <string_view>

#include "calls/rpc_call.h"

namespace grey::etcd {

struct Method {
  std::string_view grpc_path;     // after "/", and without the package if that is etcdserverpb
  std::string_view gateway_path;  // after "/v3/"
  Message request;
  Message response;
  MakeCall make;
  bool is_stream = false;
  bool waits = false;  // for another client, and so for any time
};

// Null if it is not supported.
const Method* find_grpc_method(std::string_view path);
const Method* find_gateway_method(std::string_view path);

// For any other path. It names the greyctl command to use, if there is one.
RpcStatus unsupported_method(std::string_view path);

}  // namespace grey::etcd

#endif  // GREY_PLUGINS_API_ETCD_CALLS_METHODS_H_
