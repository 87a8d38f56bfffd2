#include "calls/probe_call.h"

#include <algorithm>
#include <memory>
#include <utility>

namespace grey::etcd {

uint64_t database_bytes(const KvKeyspaceStatus& status) {
  // Tools divide by the size.
  return std::max<uint64_t>(status.bytes + status.history_bytes, 1);
}

std::vector<Alarm> alarms_of(const KvKeyspaceReport& report) {
  std::vector<Alarm> alarms;
  if (has_fact(report, kKvOutOfSpace)) alarms.push_back({1, "NOSPACE"});
  if (has_fact(report, kKvReplicaCorrupt)) alarms.push_back({2, "CORRUPT"});
  return alarms;
}

// Deletes itself.
struct ProbeCall::Pending final : KvProbeDone {
  void done(const KvKeyspaceReport* report) noexcept override {
    const std::unique_ptr<Pending> self(this);
    --load->requests;
    if (call->is_open()) reported(*report);
  }

  std::shared_ptr<RpcCall> call;
  ClientLoad* load = nullptr;
  Reported reported;
};

void ProbeCall::probe(Quorum quorum, uint32_t flags, Reported done) {
  constexpr uint64_t kShortWaitNs = 1'000'000'000;
  const auto service = query_interface<KvKeyspaceProbe>(setting().caller.rights.get());
  if (!service) {
    return finish({GrpcCode::unimplemented,
                   "the key-value service is older than this plugin; install matching versions"});
  }
  // The response must come before the client's deadline, also if both reads time out.
  const uint64_t short_wait_ns = std::min(kShortWaitNs, setting().timeout_ns / 3);
  const uint64_t now_ns = setting().loop->now_ns();
  const uint64_t confirm_until_ns =
      now_ns + (quorum == Quorum::awaited ? 2 * (setting().timeout_ns / 3) : short_wait_ns);
  if (keyspace_flags() == 0) flags &= ~uint32_t{kKvProbeCreates};
  const KvProbeRequest request{sizeof(request), flags, view_of(endpoint().keyspace),
                               quorum == Quorum::unused ? 0 : confirm_until_ns,
                               confirm_until_ns + short_wait_ns / 2};
  auto* pending = new Pending;
  pending->call = shared_from_this();
  pending->load = setting().load.get();
  pending->reported = std::move(done);
  ++pending->load->requests;
  service->probe(setting().loop, &request, pending);
}

}  // namespace grey::etcd
