// What the file contains is checked by tests/fuzz/bolt_fuzz.cc, and by etcd in tests/etcd.
#include "snapshot/snapshot_call.h"

#include "testing/session_fixture.h"

namespace grey::etcd {
namespace {

class SnapshotCallTest : public SessionFixture {
 protected:
  static constexpr uint64_t kValueBytes = 100 * kKiB;

  SnapshotCallTest() { holds_service = true; }

  // Of a keyspace without leases, up to its first read of keys.
  Http2Call& begin(uint64_t keys) {
    service.status.revision = 9;
    service.status.keys = keys;
    service.status.bytes = keys * (1 + kValueBytes);
    Http2Call& call = grpc.call("Maintenance/Snapshot", "{}");
    settle();
    service.respond(service.requests.size() - 1);
    settle();
    service.respond(service.requests.size() - 1);
    settle();
    return call;
  }
  void respond_with_page(uint64_t keys, bool has_more) {
    const ScriptedService::Request request = service.requests.at(0);
    service.requests.pop_front();
    EXPECT_EQ(request.operations.at(0).number, 9);
    const std::string value(kValueBytes, 'v');
    std::string names;
    for (uint64_t i = 0; i < keys; ++i) names += static_cast<char>('A' + i);
    std::vector<KvVersionedItem> items;
    for (const char& name : names)
      items.push_back({view_of({&name, 1}), view_of(value), 2, 2, 1, 0});
    const KvVersionedResult result{0, has_more ? 1U : 0U, 9, keys, 0, 0, 0, items.data(), keys};
    const KvVersionedResponse response{sizeof(response), KvCode::ok, "", service.status,
                                       &result,          1,          0,  0};
    request.done->done(&response);
    settle();
  }
};

TEST_F(SnapshotCallTest, AnnouncesItsSizeAndEndsWithTheChecksum) {
  Http2Call& call = begin(3);
  respond_with_page(3, false);
  ASSERT_EQ(call.grpc_status, 0);
  Lines messages = call.take_protobuf();
  EXPECT_EQ(MessageView<Message::snapshot_response>(messages.back()).bytes("blob").size(), 32U);
  messages.pop_back();
  int64_t rest = 0;
  for (auto each = messages.rbegin(); each != messages.rend(); ++each) {
    const MessageView<Message::snapshot_response> view(*each);
    EXPECT_EQ(view.integer("remaining_bytes"), rest);
    rest += static_cast<int64_t>(view.bytes("blob").size());
  }
  EXPECT_EQ(rest % 4096, 0);
  EXPECT_GT(rest, 3 * static_cast<int64_t>(kValueBytes));
}

TEST_F(SnapshotCallTest, ReadsNoMoreUntilTheClientDoesAndDropsTheRestOfALargePage) {
  Http2Call& call = begin(1000);
  call.stall();
  respond_with_page(50, false);
  EXPECT_TRUE(service.requests.empty());
  EXPECT_GT(used_bytes(), kMiB);
  EXPECT_LT(used_bytes(), 2 * kMiB);
  call.resume();
  settle();
  ASSERT_EQ(service.requests.size(), 1U);
  EXPECT_EQ(service.requests[0].key, std::string("K\0", 2));
}

TEST_F(SnapshotCallTest, SendsNothingWithoutPermissionForAllKeys) {
  Http2Call& call = begin(1);
  EXPECT_EQ(service.requests.at(0).key, "");
  service.respond(0, static_cast<KvCode>(kKvForbidden));
  settle();
  EXPECT_EQ(call.grpc_status, 7);
  EXPECT_EQ(call.body, "");
}

TEST_F(SnapshotCallTest, SurvivesAFailoverButNotACompaction) {
  Http2Call& call = begin(3);
  respond_with_page(1, true);
  service.respond(0, KvCode::no_quorum);
  pass_ms(2000);
  ASSERT_EQ(service.requests.size(), 1U);
  EXPECT_EQ(service.requests[0].key, std::string("A\0", 2));
  service.respond(0, static_cast<KvCode>(kKvCompacted));
  settle();
  EXPECT_EQ(call.grpc_status, 11);
}

TEST_F(SnapshotCallTest, FailsIfTheKeysExceedTheAnnouncedSize) {
  Http2Call& call = begin(1);
  respond_with_page(2, false);
  EXPECT_EQ(call.grpc_status, 13);
}

TEST_F(SnapshotCallTest, OnlyFourOfABurstListTheLeases) {
  constexpr size_t kCalls = 10;
  for (size_t i = 0; i < kCalls; ++i) grpc.call("Maintenance/Snapshot", "{}");
  settle();
  ASSERT_EQ(service.requests.size(), kCalls);

  for (size_t i = 0; i < kCalls; ++i) {
    EXPECT_EQ(service.requests.at(0).operations.at(0).verb, KvVersionedVerb::range);
    service.respond(0);
    settle();
  }

  ASSERT_EQ(service.requests.size(), 4U);
  EXPECT_EQ(service.requests[0].operations.at(0).verb, KvVersionedVerb::list_leases);
}

TEST_F(SnapshotCallTest, AStalledClientLosesItsPlaceAmongTheFour) {
  for (int i = 0; i < 4; ++i) {
    begin(1000).stall();
    respond_with_page(10, true);
  }
  Http2Call& fifth = grpc.call("Maintenance/Snapshot", "{}");
  settle();
  EXPECT_EQ(fifth.grpc_message, "etcdserver: too many requests");
  pass_ms(63'000);
  EXPECT_FALSE(begin(1000).is_complete);
}

}  // namespace
}  // namespace grey::etcd
