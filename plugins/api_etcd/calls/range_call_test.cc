#include "calls/range_call.h"

#include <array>
#include <boost/json.hpp>

#include "calls/list_admission.h"
#include "grey/common/memory_hold.h"
#include "testing/session_fixture.h"

namespace grey::etcd {
namespace {

constexpr char kFromAToZ[] = R"({"key":"YQ==","range_end":"eg=="})";

// The list is ten times as large as the memory budget.
class LongListTest : public SessionFixture {
 protected:
  LongListTest() : SessionFixture(2 * kMiB) {
    for (int i = 1000; i < 1401; ++i) service.listed_keys.push_back("key" + std::to_string(i));
    service.range_value.assign(50 * kKiB, 'v');
  }

  static void expect_list(const Lines& messages, size_t items, bool more) {
    ASSERT_EQ(messages.size(), 1U);
    const boost::json::object list = boost::json::parse(messages[0]).as_object();
    EXPECT_EQ(list.at("kvs").as_array().size(), items);
    EXPECT_EQ(list.at("count"), "401");
    EXPECT_EQ(list.contains("more"), more);
    EXPECT_EQ(list.at("header").at("revision"), "1");
  }
};

TEST_F(LongListTest, ArrivesAsOneGrpcMessage) {
  Http2Call& call = grpc.call("KV/Range", kFromAToZ);
  settle();
  expect_list(call.take_json(), 401, false);
  EXPECT_EQ(call.grpc_status, 0);
}

TEST_F(LongListTest, ArrivesAsOneJsonDocument) {
  Reply& reply = connect<Http1Client>().post("/v3/kv/range", kFromAToZ);
  settle();
  EXPECT_TRUE(reply.is_complete);
  expect_list({reply.body}, 401, false);
}

TEST_F(LongListTest, EndsAtItsLimit) {
  Http2Call& call = grpc.call("KV/Range", R"({"key":"YQ==","range_end":"eg==","limit":101})");
  settle();
  expect_list(call.take_json(), 101, true);
}

TEST_F(LongListTest, WaitsForASlowClientAndKeepsItsRevision) {
  Http2Call& call = grpc.call("KV/Range", kFromAToZ);
  call.stall();
  settle();
  EXPECT_LT(used_bytes(), 2 * kMiB);
  holds_service = true;
  service.put("other", "v");
  call.resume();
  settle();
  ASSERT_EQ(service.requests.size(), 1U);
  EXPECT_EQ(service.requests[0].operations[0].number, 1);
  service.respond(0, KvCode::no_quorum);
  holds_service = false;
  pass_ms(2000);
  expect_list(call.take_json(), 401, false);
}

TEST_F(LongListTest, StartsAgainIfACompactionOvertakesItBeforeItsResponse) {
  holds_service = true;
  Http2Call& call = grpc.call("KV/Range", kFromAToZ);
  settle();
  service.respond();
  service.respond(0, static_cast<KvCode>(kKvCompacted));
  ASSERT_EQ(service.requests.size(), 1U);
  EXPECT_EQ(service.requests[0].operations[0].number, 0);
  holds_service = false;
  settle();
  expect_list(call.take_json(), 401, false);
}

TEST_F(LongListTest, AFailureInTheMiddleLeavesNoValidResponse) {
  Http2Call& call = grpc.call("KV/Range", kFromAToZ);
  Http2Call& json = grpc.call("/v3/kv/range", kFromAToZ);
  call.stall();
  json.stall();
  settle();
  holds_service = true;
  call.resume();
  json.resume();
  settle();
  while (!service.requests.empty()) service.respond(0, static_cast<KvCode>(kKvCompacted));
  settle();
  EXPECT_EQ(call.take_protobuf().size(), 0U);
  EXPECT_NE(call.grpc_message.find("compacted"), std::string::npos);
  EXPECT_EQ(json.reset_code, NGHTTP2_INTERNAL_ERROR);
}

// Each list has 20 parts, and is larger than a stream's window and backlog.
class ConcurrentListsTest : public SessionFixture {
 protected:
  using Calls = std::vector<Http2Call*>;
  static constexpr size_t kTurns = ListQueue::kMaxTurns;

  ConcurrentListsTest() {
    for (int i = 10; i < 50; ++i) service.listed_keys.push_back("key" + std::to_string(i));
    service.range_value.assign(10 * kKiB, 'v');
    holds_service = true;
  }

  Calls start_lists(Http2Client* client, size_t count, const char* request = kFromAToZ) {
    Calls calls;
    while (calls.size() < count) calls.push_back(&client->call("KV/Range", request));
    settle();
    return calls;
  }
  // In order of arrival.
  void serve_reads(size_t count) {
    for (; count != 0 && !service.requests.empty(); --count) {
      service.respond();
      settle();
    }
  }
  // The service remains busy with the admitted lists.
  void serve_slowly(uint64_t seconds) {
    for (; seconds != 0; --seconds) {
      serve_reads(service.requests.size());
      pass_ms(1000);
    }
  }
  static size_t count_with(const Calls& calls, GrpcCode code) {
    return std::ranges::count(calls, static_cast<int>(code), &Http2Call::grpc_status);
  }
};

TEST_F(ConcurrentListsTest, TheOldestFinishFirstAndAShortBurstIsServedWhole) {
  const Calls calls = start_lists(&grpc, 100);
  serve_reads(30 * kTurns);
  EXPECT_GE(count_with(calls, GrpcCode::ok), kTurns);
  serve_reads(SIZE_MAX);
  EXPECT_EQ(count_with(calls, GrpcCode::ok), calls.size());
}

TEST_F(ConcurrentListsTest, ThoseThatWaitTooLongAreRefusedAndTheAdmittedFinish) {
  const Calls calls = start_lists(&grpc, 100);
  serve_slowly(5);
  const size_t refused = count_with(calls, GrpcCode::unavailable);
  EXPECT_GE(refused, calls.size() - 2 * kTurns);
  EXPECT_TRUE(calls.back()->grpc_message.starts_with("too many long lists"));
  serve_reads(SIZE_MAX);
  EXPECT_GE(count_with(calls, GrpcCode::ok), kTurns);
  EXPECT_EQ(count_with(calls, GrpcCode::ok) + refused, calls.size());
}

TEST_F(ConcurrentListsTest, AJsonListIsRefusedBeforeItsResponseBegins) {
  start_lists(&grpc, kTurns);
  serve_reads(2 * kTurns);
  occupy(40 * kMiB);  // so that it cannot keep its first part
  Http2Call& json = grpc.call("/v3/kv/range", R"({"key":"Yg==","range_end":"eg=="})");
  settle();
  serve_slowly(6);
  EXPECT_EQ(json.http_status, 503U);
}

TEST_F(ConcurrentListsTest, GetsShortListsAndPagesDoNotWait) {
  start_lists(&grpc, 100);
  serve_reads(2 * kTurns);
  for (const char* request : {kKeyA, R"({"key":"YQ==","range_end":"eg==","limit":2})",
                              R"({"key":"YQ==","range_end":"eg==","limit":6})"}) {
    const Calls calls = start_lists(&grpc, 20, request);
    while (service.requests.size() > kTurns) service.respond(kTurns);
    settle();
    EXPECT_EQ(count_with(calls, GrpcCode::ok), calls.size()) << request;
  }
}

TEST_F(ConcurrentListsTest, OneConnectionCannotTakeAllTurns) {
  start_lists(&grpc, 100);
  serve_reads(2 * kTurns);
  const Calls other = start_lists(&connect<Http2Client>(), 1);
  serve_reads(22 * kTurns);
  EXPECT_EQ(other[0]->grpc_status, 0);
}

TEST_F(ConcurrentListsTest, CancelledListsReadNothingMore) {
  const Calls calls = start_lists(&grpc, 100);
  serve_reads(2 * kTurns);
  for (Http2Call* call : calls) call->reset();
  settle();
  serve_reads(kTurns);
  EXPECT_EQ(service.requests.size(), 0U);
  start_lists(&grpc, 100);
  EXPECT_EQ(service.requests.size(), kTurns);
}

TEST_F(ConcurrentListsTest, ADisconnectOrAnErrorEndsATurn) {
  start_lists(&grpc, 100);
  serve_reads(2 * kTurns);
  grpc.disconnect();
  const Calls calls = start_lists(&connect<Http2Client>(), 3 * kTurns);
  for (size_t i = 0; i < 2 * kTurns; ++i) service.respond(0, KvCode::internal);
  EXPECT_EQ(service.requests.size(), kTurns);
  serve_reads(SIZE_MAX);
  EXPECT_EQ(count_with(calls, GrpcCode::ok), 2 * kTurns);
}

TEST_F(ConcurrentListsTest, StalledReadersHoldNoTurns) {
  for (Http2Call* call : start_lists(&grpc, 2 * kTurns)) call->stall();
  serve_reads(SIZE_MAX);
  start_lists(&connect<Http2Client>(), 100);
  EXPECT_EQ(service.requests.size(), kTurns);
}

TEST_F(ConcurrentListsTest, AConnectionThatWaitsForATurnIsNotASlowClient) {
  service.range_value.assign(1200 * kKiB, 'v');
  start_lists(&grpc, 1);
  serve_reads(1);
  for (size_t i = 0; i < 3 * kTurns; ++i) start_lists(&connect<Http2Client>(), 1);
  Http2Client& waiting = connect<Http2Client>();
  start_lists(&waiting, 1, R"({"key":"Yg==","range_end":"eg=="})");
  service.respond(service.requests.size() - 1);  // it keeps this first part
  settle();
  occupy(200 * kMiB);
  // One account may overdraw the budget. While another is refused, slow clients are disconnected.
  const std::array accounts = {open_account(), open_account()};
  MemoryHold overdrawn, starved;
  overdrawn.open(accounts[0].get());
  starved.open(accounts[1].get());
  ASSERT_TRUE(overdrawn.try_resize_first(2 * kMiB));
  for (int i = 0; i < 7; ++i) {
    ASSERT_FALSE(starved.try_resize_first(2 * kMiB));
    pass_ms(550);
  }
  EXPECT_TRUE(waiting.is_connected());
}

TEST_F(ConcurrentListsTest, AReadThatHangsLosesItsTurn) {
  start_lists(&grpc, kTurns);
  serve_reads(kTurns);
  const Calls later = start_lists(&grpc, 1);
  EXPECT_EQ(service.requests.size(), kTurns);
  pass_ms(3200);
  while (service.requests.size() > kTurns) service.respond(kTurns);
  settle();
  EXPECT_EQ(later[0]->grpc_status, 0);
}

TEST_F(ConcurrentListsTest, RequestsWaitOnlyBrieflyForOthersToFindTheirSize) {
  start_lists(&grpc, 20);
  EXPECT_EQ(service.requests.size(), ListAdmission::kMaxProbes);
  pass_ms(2100);
  EXPECT_EQ(service.requests.size(), 20U);
}

using LargeJsonTest = SessionFixture;

TEST_F(LargeJsonTest, IsConvertedAsTheClientTakesIt) {
  service.range_value.assign(300 * kKiB, 'v');
  std::string ranges = R"({"request_range":{"key":"YQ=="}})";
  for (int i = 0; i < 5; ++i) ranges += ',' + std::string(ranges);
  Http2Call& call = grpc.call("/v3/kv/txn", R"({"success":[)" + ranges + "]}");
  call.stall();
  settle();
  EXPECT_LT(used_bytes(), 11 * kMiB);
  call.resume();
  settle();
  EXPECT_EQ(boost::json::parse(call.body).at("responses").as_array().size(), 32U);
}

}  // namespace
}  // namespace grey::etcd
