// Decompresses the gRPC messages of one connection, with zlib.
#ifndef GREY_PLUGINS_API_ETCD_HTTP_DECOMPRESSOR_H_
#define GREY_PLUGINS_API_ETCD_HTTP_DECOMPRESSOR_H_

#include <cstdint>
#include <string>
#include <string_view>

#include "calls/rpc_status.h"

namespace grey::etcd {

// A message can grow a thousandfold, so one read of the socket could occupy the loop for long. It
// therefore limits the bytes per second that exceed an ordinary ratio.
class Decompressor {
 public:
  RpcStatus gunzip(std::string_view message, uint64_t limit_bytes, uint64_t now_ns,
                   std::string* out);

 private:
  uint64_t period_end_ns_ = 0;
  uint64_t excess_bytes_ = 0;  // in this period
};

}  // namespace grey::etcd

#endif  // GREY_PLUGINS_API_ETCD_HTTP_DECOMPRESSOR_H_
