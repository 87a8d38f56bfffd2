#include "locks/candidates.h"
#include "testing/session_fixture.h"
#include "wire/protobuf.h"

namespace grey::etcd {
namespace {

constexpr char kLock[] = "v3lockpb.Lock/Lock";
constexpr char kLockOfA[] = R"({"name":"YQ==","lease":-31})";
constexpr char kOwnKey[] = "a/-1f";

class LockCallsTest : public SessionFixture {
 protected:
  LockCallsTest() {
    holds_service = true;
    service.status.revision = 5;
  }

  // The next request finds the candidate's key, and this older one.
  void respond(const std::string& older) {
    settle();
    service.respond_with({{kOwnKey, 5}, {older, 3}});
    settle();
  }
  template <typename Call>
  Call& waiting(Call& call) {
    respond("a/owner");
    respond("a/previous");
    step_watches();
    EXPECT_FALSE(call.is_complete);
    return call;
  }
  // A step may end any of them.
  void step_watches() {
    for (size_t i = 0; i < service.watches.size();) {
      if (!service.watches[i]->step()) ++i;
    }
    settle();
  }
  bool is_withdrawing() {
    settle();
    if (service.requests.size() != 1 || !service.watches.empty()) return false;
    const std::vector<KvVersionedOperation>& operations = service.requests[0].operations;
    return operations.back().verb == KvVersionedVerb::erase && operations[1].number == 5 &&
           operations[1].field == KvVersionedField::mod_revision;
  }
};

TEST(CandidatesTest, TheCopiesOfALongNameHaveNoSpareCapacity) {
  const std::string name(30'000, 'n');
  const Candidates candidates(name);
  EXPECT_EQ(candidates.start(), name + "/");
  EXPECT_EQ(candidates.end(), name + "0");
  EXPECT_LT(candidates.start().capacity(), name.size() + 100);
  EXPECT_LT(candidates.end().capacity(), name.size() + 100);
  EXPECT_LT(candidates.key_of(7).capacity(), name.size() + 100);
}

TEST_F(LockCallsTest, AFreeLockTakesOneRequest) {
  Http2Call& call = grpc.call(kLock, kLockOfA);
  settle();
  service.respond_with({{kOwnKey, 5}, {kOwnKey, 5}});
  settle();
  EXPECT_EQ(call.take_json(),
            Lines{R"({"header":{"revision":"5","raft_term":"1"},"key":"YS8tMWY="})"});
  EXPECT_TRUE(service.requests.empty());
}

TEST_F(LockCallsTest, ACandidateWaitsForEachPredecessorWithoutADeadline) {
  const Http2Call& call = waiting(grpc.call(kLock, kLockOfA));
  pass_ms(100'000);
  service.put("a/previous", "proclaimed");
  service.put("a/owner", "");
  step_watches();
  EXPECT_TRUE(service.requests.empty());
  for (const char* next : {"a/other", ""}) {
    EXPECT_FALSE(call.is_complete);
    service.put(service.watches.at(0)->key, "");
    step_watches();
    respond(next);
  }
  EXPECT_EQ(call.grpc_status, 0);
  EXPECT_TRUE(service.requests.empty() && service.watches.empty());
}

TEST_F(LockCallsTest, ACandidateThatLosesItsKeyFails) {
  for (const ScriptedService::Found& own : {ScriptedService::Found{"", 0}, {kOwnKey, 9}}) {
    const Http2Call& call = waiting(grpc.call(kLock, kLockOfA));
    service.put(kOwnKey, "");
    step_watches();
    service.respond_with({own, {"", 0}});
    settle();
    EXPECT_EQ(call.grpc_message, "mutex: session is expired");
    EXPECT_TRUE(service.requests.empty());
  }
}

TEST_F(LockCallsTest, ACandidateOutlastsInterruptions) {
  const Http2Call& call = waiting(grpc.call(kLock, kLockOfA));
  service.watches.at(0)->end(static_cast<KvCode>(kKvCompacted));
  for (const KvCode code : {KvCode::no_quorum, KvCode::busy}) {
    pass_ms(1100);
    service.respond(0, code);
  }
  pass_ms(1100);
  respond("");
  EXPECT_EQ(call.grpc_status, 0);
}

TEST_F(LockCallsTest, ACancelledCandidateDeletesItsKey) {
  waiting(grpc.call(kLock, kLockOfA)).reset();
  EXPECT_TRUE(is_withdrawing());
  service.respond(0, KvCode::unknown_outcome);
  EXPECT_TRUE(is_withdrawing());
  service.respond();

  auto& client = connect<Http1Client>();
  waiting(client.post("/v3/lock/lock", kLockOfA));
  client.half_close();
  EXPECT_TRUE(is_withdrawing());
}

TEST_F(LockCallsTest, ADeadlineBeforeTheKeyIsKnownDeletesItToo) {
  const Http2Call& call = grpc.open(kLock, {{"grpc-timeout", "1m"}}).send(kLockOfA).end();
  settle();
  EXPECT_GT(service.requests.at(0).timeout_ns, 1'000'000'000U);
  pass_ms(100);
  EXPECT_EQ(call.grpc_status, 4);
  respond("a/owner");
  EXPECT_TRUE(is_withdrawing());
}

TEST_F(LockCallsTest, AnOwnerThatCancelsARepeatedCallKeepsTheLock) {
  Http2Call& call = grpc.call(kLock, kLockOfA);
  settle();
  call.reset();
  settle();
  service.respond_with({{kOwnKey, 4}, {kOwnKey, 4}});
  EXPECT_TRUE(service.requests.empty());
}

TEST_F(LockCallsTest, AStoppingNodeDeletesTheKeyBeforeItResponds) {
  const Http2Call& call = waiting(grpc.call(kLock, kLockOfA));
  drain();
  EXPECT_TRUE(is_withdrawing());
  EXPECT_FALSE(call.is_complete);
  service.respond();
  settle();
  EXPECT_EQ(call.grpc_status, 14);
  EXPECT_TRUE(service.requests.empty());
}

class ObserveTest : public LockCallsTest {
 protected:
  // "REVISION KEY=VALUE"
  Lines leaders() {
    step_watches();
    Lines lines = call.take_protobuf();
    for (std::string& line : lines) {
      const MessageView<Message::leader_response> view(line);
      const MessageView<Message::header> header(view.bytes("header"));
      const MessageView<Message::key_value> item(view.bytes("kv"));
      line = std::to_string(header.integer("revision")) + ' ' + std::string(item.bytes("key")) +
             '=' + abbreviated(item.bytes("value"));
    }
    return lines;
  }
  // Returns the revision that the read has asked for.
  int64_t find(const std::string& leader, int64_t revision) {
    step_watches();
    const int64_t asked = service.requests.at(0).operations[0].number;
    service.respond_with({{leader, revision}});
    return asked;
  }

  Http2Call& call = grpc.call("v3electionpb.Election/Observe", R"({"name":"YQ=="})");
};

TEST_F(ObserveTest, ItFollowsTheLeaders) {
  find("", 0);
  service.put("a/1", "v");
  service.put("a/2", "waiting");
  service.put("a/1", "proclaimed");
  EXPECT_EQ(find("a/1", 6), 6);
  EXPECT_EQ(leaders(), (Lines{"6 a/1=v", "8 a/1=proclaimed"}));
  service.put("a/1", "");
  EXPECT_EQ(find("a/2", 7), 0);
  EXPECT_EQ(leaders(), Lines{"9 a/2=v"});
  service.watches.at(0)->end(KvCode::no_quorum);
  pass_ms(1100);
  find("a/2", 7);
  EXPECT_EQ(leaders(), Lines{});
  service.watches.at(0)->end(static_cast<KvCode>(kKvForbidden));
  settle();
  EXPECT_EQ(call.grpc_status, 7);
}

TEST_F(ObserveTest, AClientThatDoesNotReadHoldsOneValue) {
  service.range_value.assign(kMiB, 'v');
  call.stall();
  find("a/1", 5);
  for (int i = 0; i < 3; ++i) service.put("a/1", service.range_value);
  step_watches();
  EXPECT_TRUE(service.requests.empty() && service.watches.empty());
  EXPECT_LT(used_bytes(), 2 * kMiB);
  call.resume();
  for (const int64_t revision : {6, 7, 8}) EXPECT_EQ(find("a/1", revision), revision);
  EXPECT_EQ(leaders().size(), 4U);
}

}  // namespace
}  // namespace grey::etcd
