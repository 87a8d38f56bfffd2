#include "testing_clients.h"

namespace grey::http {
namespace {

class LeaseRoutes : public ClientsTest {
 protected:
  Client& put(const std::string& fields = "") {
    return send("PUT /v1/kv/a?lease=" + id_, fields, "v");
  }
  // One operation, for a batch or a transaction.
  static std::string put_json(const std::string& lease, const std::string& more = "") {
    return R"([{"put":{"key":"a","value":"v","lease":")" + lease + '"' + more + "}}]";
  }

  const std::string id_ = "ab000000000000000000000000000000";
  const std::string null_id_ = std::string(32, '0');
  const std::string ended_ = "lease " + id_ + " has expired";
  const std::string session_ = "Grey-Client-Id: " + id_ + "\r\nGrey-Serial: 9\r\n";
};

TEST_F(LeaseRoutes, GrantKeepAliveInspectAndRevoke) {
  const Client& granted = send("POST /v1/leases?ttl=15s&key=near");
  EXPECT_TRUE(granted.has("201 Created"));
  EXPECT_EQ(granted.body(), R"({"lease":")" + id_ + "\",\"ttl\":\"15000ms\"}\n");
  EXPECT_EQ(leases_.requests.back().ttl_ms, 15'000U);
  EXPECT_EQ(leases_.near_key, "near");

  const std::string shown =
      R"({"lease":")" + id_ + R"(","ttl":"15000ms","remaining":"0ms","owner":"token:app"})" + "\n";
  EXPECT_EQ(send("POST /v1/leases/" + id_).body(), shown);
  EXPECT_EQ(leases_.requests.back().verb, KvLeaseVerb::keep_alive);
  EXPECT_EQ(send("GET /v1/leases/" + id_).body(), shown);
  EXPECT_EQ(leases_.requests.back().verb, KvLeaseVerb::inspect);
  EXPECT_EQ(send("DELETE /v1/leases/" + id_).status(), 204);
  EXPECT_EQ(hex_text(leases_.requests.back().lease), id_);

  leases_.response.code = KvCode::not_found;
  EXPECT_TRUE(send("POST /v1/leases/" + id_).has(ended_));
}

TEST_F(LeaseRoutes, BadRequestsDoNotReachTheService) {
  for (const std::string& request : std::vector<std::string>{
           "POST /v1/leases", "POST /v1/leases?ttl=999ms", "POST /v1/leases?ttl=25h",
           "POST /v1/leases?ttl=1s&key=", "GET /v1/leases/", "GET /v1/leases/" + id_ + "0",
           "GET /v1/leases/-1" + id_.substr(2), "GET /v1/leases/1g" + id_.substr(2),
           "POST /v1/leases/" + id_ + "?ttl=1s", "PUT /v1/kv/a?lease=",
           "PUT /v1/kv/a?ttl=1s&lease=" + id_, "DELETE /v1/kv/a?lease=" + id_}) {
    EXPECT_EQ(send(request).status(), 400) << request;
  }
  EXPECT_EQ(send("DELETE /v1/leases/" + id_, "If-Match: *\r\n").status(), 400);
  EXPECT_EQ(send("POST /v1/leases?ttl=1s", session_).status(), 501);
  EXPECT_EQ(put("If-Match: \"1\", \"2\"\r\n").status(), 501);
  for (const std::string& operations : {put_json("x"), put_json(id_, R"(,"ttl":"1s")")}) {
    EXPECT_EQ(send("POST /v1/batch", "", R"({"ops":)" + operations + "}").status(), 400);
    EXPECT_EQ(send("POST /v1/txn", "", R"({"then":)" + operations + "}").status(), 400);
  }
  EXPECT_TRUE(leases_.requests.empty() && txns_.asked.empty() && kv_.requests.empty());
}

TEST_F(LeaseRoutes, AnIdOfZerosDoesNotWriteAPermanentKey) {
  EXPECT_EQ(send("PUT /v1/kv/a?lease=" + null_id_).status(), 412);
  EXPECT_EQ(send("POST /v1/txn", "", R"({"else":)" + put_json(null_id_) + "}").status(), 412);
  EXPECT_TRUE(
      send("POST /v1/batch", "", R"({"ops":)" + put_json(null_id_) + "}").has("condition_failed"));
  EXPECT_TRUE(txns_.asked.empty() && kv_.requests.empty());
}

TEST_F(LeaseRoutes, ConditionsBecomeCompares) {
  EXPECT_TRUE(put().has("ETag: \"12\""));
  EXPECT_EQ(txns_.asked, "then " + id_ + "; ");
  EXPECT_EQ(txns_.options.abort_on_error, 1U);
  put("If-None-Match: *\r\n");
  EXPECT_EQ(txns_.asked, "if 3 0; then " + id_ + "; else flags 3; ");
  put("If-Match: *\r\n");
  EXPECT_EQ(txns_.asked, "if 2 0; then " + id_ + "; else flags 3; ");
  EXPECT_EQ(put("If-None-Match: \"5\"\r\n").status(), 412);
  EXPECT_EQ(txns_.asked, "if 1 5; then flags 3; else " + id_ + "; ");
  send("POST /v1/batch", "", R"({"ops":)" + put_json(id_, R"(,"if_match":"6")") + "}");
  EXPECT_EQ(txns_.asked, "if 1 6; then " + id_ + "; else flags 3; ");
}

TEST_F(LeaseRoutes, AFailedConditionDiffersFromAnEndedLease) {
  txns_.result.code = KvCode::condition_failed;
  txns_.response.aborted = 1;
  const Client& in_flight = put();
  EXPECT_EQ(in_flight.status(), 412);
  EXPECT_TRUE(in_flight.has(ended_) && !in_flight.has("ETag"));
  const std::string txn = R"({"then":)" + put_json(id_) + "}";
  EXPECT_EQ(send("POST /v1/txn", "", txn).status(), 412);

  txns_.response.aborted = 0;
  EXPECT_TRUE(send("POST /v1/txn", "", txn).has(ended_));

  txns_.response.held = 0;
  const Client& failed = put("If-Match: \"5\"\r\n");
  EXPECT_TRUE(failed.has("does not meet the condition") && failed.has("ETag: \"12\""));

  txns_.response.code = KvCode::condition_failed;
  EXPECT_TRUE(put("If-Match: \"5\"\r\n").has(ended_));
  EXPECT_TRUE(send("POST /v1/txn", "", txn).has(ended_));
}

TEST_F(LeaseRoutes, ARepeatedPutInventsNoETag) {
  txns_.response.repeated = 1;
  const Client& client = put(session_);
  EXPECT_EQ(txns_.options.serial, 9U);
  EXPECT_EQ(hex_text(txns_.options.session_id), id_);
  EXPECT_EQ(client.status(), 200);
  EXPECT_FALSE(client.has("ETag"));
}

TEST_F(LeaseRoutes, PipelinedRequestsKeepTheirOrder) {
  kv_.hold = true;
  connect("PUT /v1/kv/a HTTP/1.1\r\n\r\nPUT /v1/kv/a?lease=" + id_ +
          " HTTP/1.1\r\n\r\nDELETE /v1/leases/" + id_ + " HTTP/1.1\r\n\r\n");
  EXPECT_TRUE(txns_.asked.empty() && leases_.requests.empty());
  kv_.held.front()();
  EXPECT_TRUE(until([&] { return !leases_.requests.empty(); }));
  EXPECT_FALSE(txns_.asked.empty());
}

}  // namespace
}  // namespace grey::http
