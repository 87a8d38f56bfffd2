// What the calls of the Lock and Election services have in common.
#ifndef GREY_PLUGINS_API_ETCD_LOCKS_CANDIDATE_CALL_H_
#define GREY_PLUGINS_API_ETCD_LOCKS_CANDIDATE_CALL_H_

#include <cstdint>
#include <functional>
#include <string_view>

#include "calls/rpc_call.h"

namespace grey::etcd {

inline RpcStatus not_leader() {
  return {GrpcCode::unknown, "election: not leader"};
}

class CandidateCall : public UnaryCall {
 public:
  using UnaryCall::UnaryCall;

 protected:
  // For the lease 0, it first grants one of 60 s, and keeps the value meanwhile.
  using WithLease = std::function<void(int64_t lease, std::string_view value)>;
  void with_lease(int64_t lease, std::string_view value, WithLease next);

  // Finishes the call if the response is an error.
  bool has_failed(const KvVersionedResponse& response);
  void respond_with_header(const KvKeyspaceStatus& status);
  // A LeaderResponse.
  void send_leader(const KvVersionedItem& item, int64_t revision, uint64_t term);
};

}  // namespace grey::etcd

#endif  // GREY_PLUGINS_API_ETCD_LOCKS_CANDIDATE_CALL_H_
