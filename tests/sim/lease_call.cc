#include "lease_call.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "grey/glue/bytes.h"
#include "grey/glue/plugin.h"
#include "grey/kv_lease_sessions.h"
#include "single_response.h"

namespace grey::sim {
namespace {

constexpr uint64_t kLeaseTimeoutMs = 2'000;
constexpr const char* kLeaseVerbNames[] = {"grant", "keep-alive", "inspect", "revoke"};

// Deletes itself.
class PendingLeaseCall final : private KvLeaseDone {
 public:
  explicit PendingLeaseCall(LeaseResponder done) : done_(std::move(done)) {}

  void submit(KvService* service, Loop* loop, const LeaseCall& call) {
    KvLeaseRequest request{};
    request.struct_size = sizeof(request);
    request.verb = call.verb;
    std::ranges::copy(call.lease, request.lease);
    request.ttl_ms = call.ttl_ms;
    request.deadline_ns = loop->now_ns() + kLeaseTimeoutMs * testkit::kMillisecondNs;
    request.near_key = view_of(call.near_key);
    if (call.session == 0) return query_interface<KvLeases>(service)->submit(loop, &request, this);
    KvSession session{1, 0, {}, 1};
    std::memcpy(session.session_id, &call.session, sizeof(call.session));
    session.session_id[15] = 2;  // see set_session() in txn_call.cc
    query_interface<KvLeaseSessions>(service)->submit(loop, &request, &session, this);
  }

 private:
  void done(const KvLeaseResponse* response) noexcept override {
    LeaseResponse copy{response->code};
    if (copy.code == KvCode::ok) std::ranges::copy(response->lease, copy.lease.begin());
    done_(copy);
    delete this;
  }

  const LeaseResponder done_;
};

}  // namespace

void send_lease_call(SimCluster* cluster, testkit::SimRandom* random, const LeaseCall& call,
                     LeaseResponder done) {
  const auto traced = [cluster, call, sent_ns = cluster->world().now_ns(),
                       done = std::move(done)](const LeaseResponse& response) {
    const std::string verb = kLeaseVerbNames[static_cast<size_t>(call.verb)];
    const LeaseId& lease = call.verb == KvLeaseVerb::grant ? response.lease : call.lease;
    cluster->trace("client: " + verb + " of lease " + hex_of(lease) + " sent at " +
                   std::to_string(sent_ns / testkit::kMillisecondNs) + " ms: code " +
                   std::to_string(static_cast<uint32_t>(response.code)));
    if (response.code == KvCode::bad_request) cluster->fail("a valid " + verb + " was rejected");
    done(response);
  };
  SimDaemon* daemon = cluster->any_daemon(random);
  const auto respond =
      expect_response<LeaseResponse>(cluster, daemon, kLeaseTimeoutMs + 200, traced);
  if (!daemon) return;
  daemon->on_service([call, respond](Loop* loop, KvService* service) {
    if (!service) return respond({KvCode::starting});
    (new PendingLeaseCall(respond))->submit(service, loop, call);
  });
}

}  // namespace grey::sim
