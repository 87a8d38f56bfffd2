#include "calls/lease_calls.h"

#include "testing/session_fixture.h"

namespace grey::etcd {
namespace {

class KeepAliveTest : public SessionFixture {
 protected:
  KeepAliveTest() { holds_service = true; }

  // Renews the leases from 1 to `count`.
  Http2Call& renew(int count) {
    Http2Call& call = grpc.open("Lease/LeaseKeepAlive");
    for (int id = 1; id <= count; ++id) call.send(R"({"ID":)" + std::to_string(id) + "}");
    settle();
    return call;
  }
};

TEST_F(KeepAliveTest, WithoutCombinedRenewalsItRespondsInTheOrderOfTheRequests) {
  Http2Call& call = renew(3).end();
  service.respond(0);
  service.respond(0, KvCode::not_implemented);
  service.respond(1);
  settle();
  EXPECT_EQ(call.take_protobuf().size(), 1U);
  service.respond(0, static_cast<KvCode>(kKvNoLease));
  settle();
  const std::string header = R"({"header":{"revision":"1","raft_term":"1"},)";
  EXPECT_EQ(call.take_json(), (Lines{header + R"("ID":"2"})", header + R"("ID":"3","TTL":"10"})"}));
  EXPECT_EQ(call.grpc_status, 0);
}

TEST_F(KeepAliveTest, CombinesTheRenewalsThatWaitUpToTheLimitOfTheConnection) {
  Http2Call& call = renew(300);
  ASSERT_EQ(service.requests.size(), 1U);
  service.respond();
  ASSERT_EQ(service.requests.size(), 1U);
  EXPECT_EQ(service.requests[0].operations.size(), 256U);
  renew(300);
  service.respond(1);
  EXPECT_EQ(service.requests.at(1).operations.size(), 1U);
  holds_service = false;
  settle();
  EXPECT_EQ(call.take_protobuf().size(), 300U);
  EXPECT_FALSE(call.is_complete);
}

TEST_F(KeepAliveTest, AFailedRenewalEndsTheStream) {
  Http2Call& call = renew(3);
  service.respond(0, KvCode::no_quorum);
  service.step();
  settle();
  EXPECT_EQ(call.body, "");
  EXPECT_EQ(call.grpc_message, "etcdserver: no leader");
}

TEST_F(KeepAliveTest, AResetFreesTheQueueWhileRenewalsAreInFlight) {
  const std::string request = grpc_frame("");
  Http2Call& call = renew(1);
  const uint64_t before = heap_bytes();
  for (int i = 0; i < 50'000; ++i) call.send_bytes(request);
  settle();
  EXPECT_GT(used_bytes(), kMiB);
  call.reset();
  settle();
  EXPECT_LT(used_bytes(), 4 * kKiB);
  EXPECT_LT(heap_bytes(), before + 512 * kKiB);
}

}  // namespace
}  // namespace grey::etcd
