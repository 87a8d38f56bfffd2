#include "calls/range_call.h"

#include <boost/json.hpp>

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
