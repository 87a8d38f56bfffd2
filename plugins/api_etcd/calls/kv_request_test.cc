#include "calls/kv_request.h"

#include <gtest/gtest.h>

#include "grey/glue/bytes.h"
#include "testing/messages.h"

namespace grey::etcd {
namespace {

constexpr uint32_t kMaxOps = 4;

// A letter and the key of each operation, and the sizes of a transaction's parts; or the error.
std::string decoded(Message message, const std::string& json) {
  const std::string bytes = protobuf_of(message, json);
  KvProgram program;
  const RpcStatus status = decode_kv_request(message, bytes, kMaxOps, &program);
  if (!status.ok()) return status.message;
  std::string text = program.is_serializable ? "serializable" : "linearizable";
  for (const KvVersionedOperation& each : program.operations) {
    text += {' ', "RPDTC"[static_cast<size_t>(each.verb)]};
    text += text_of(each.key);
    if (each.verb != KvVersionedVerb::txn) continue;
    text += std::to_string(each.compare_count) + std::to_string(each.then_count) +
            std::to_string(each.else_count);
  }
  return text;
}

std::string txn(const std::string& then, const std::string& otherwise = "") {
  return R"({"success":[)" + then + R"(],"failure":[)" + otherwise + "]}";
}

std::string nested(const std::string& then, const std::string& otherwise = "") {
  return R"({"request_txn":)" + txn(then, otherwise) + "}";
}

TEST(KvRequest, ValidatesSingleOperations) {
  using enum Message;
  const struct {
    Message message;
    const char* json;
    const char* expected;
  } cases[] = {
      {range_request, R"({"key":"YQ=="})", "linearizable Ra"},
      {range_request, R"({"key":"YQ==","serializable":true})", "serializable Ra"},
      {range_request, "{}", "etcdserver: key is not provided"},
      {range_request, R"({"key":"YQ==","sort_order":3})", "etcdserver: invalid sort option"},
      {range_request, R"({"key":"YQ==","sort_target":-1})", "etcdserver: invalid sort option"},
      {put_request, R"({"key":"YQ=="})", "linearizable Pa"},
      {put_request, R"({"value":"YQ=="})", "etcdserver: key is not provided"},
      {put_request, R"({"key":"YQ==","value":"YQ==","ignore_value":true})",
       "etcdserver: value is provided"},
      {put_request, R"({"key":"YQ==","lease":1,"ignore_lease":true})",
       "etcdserver: lease is provided"},
      {delete_request, R"({"key":"YQ=="})", "linearizable Da"},
      {delete_request, "{}", "etcdserver: key is not provided"},
      {txn_request, R"({"compare":[{"key":"YQ=="}]})", "serializable T100 Ca"},
      {txn_request, R"({"compare":[{"key":"YQ==","target":5}]})",
       "unknown target or result in a compare"},
      {txn_request, R"({"compare":[{"key":"YQ==","result":4}]})",
       "unknown target or result in a compare"},
  };
  for (const auto& each : cases) {
    EXPECT_EQ(decoded(each.message, each.json), each.expected) << each.json;
  }
}

TEST(KvRequest, ValidatesTransactions) {
  const std::string get = R"({"request_range":{"key":"YQ==","serializable":true}})";
  const std::string put = R"({"request_put":{"key":"Yg=="}})";
  const std::string erase = R"({"request_delete_range":{"key":"YQ==","range_end":"Yw=="}})";
  const std::string erase_below = R"({"request_delete_range":{"key":"YQ==","range_end":"Yg=="}})";
  const std::string duplicate = "etcdserver: duplicate key given in txn request";
  const std::string too_many = "etcdserver: too many operations in txn request";
  const std::string gets = get + ',' + get + ',' + get + ',' + get;
  const std::pair<std::string, std::string> cases[] = {
      {txn(gets), "serializable T040 Ra Ra Ra Ra"},
      {txn(gets + ',' + get), too_many},
      {txn(nested(gets)), too_many},
      {txn(nested(get), get), "linearizable T021 T010 Ra Ra"},
      {txn("{}"), "etcdserver: key not found"},
      {txn(put, put), "linearizable T011 Pb Pb"},
      {txn(nested(put, put)), "linearizable T030 T011 Pb Pb"},
      {txn(put + ',' + erase_below), "linearizable T020 Pb Da"},
      {txn(erase + ',' + erase), "linearizable T020 Da Da"},
      {txn(put + ',' + put), duplicate},
      {txn("", put + ',' + erase), duplicate},
      {txn(put + ',' + nested("", put)), duplicate},
      {txn(nested(erase) + ',' + put), duplicate},
  };
  for (const auto& [json, expected] : cases) {
    EXPECT_EQ(decoded(Message::txn_request, json), expected) << json;
  }
}

TEST(KvRequest, TranslatesFlagsAndOperands) {
  using enum Message;
  const struct {
    Message message;
    std::string fields;
    uint32_t flags;
    int64_t number;
  } cases[] = {
      {range_request, R"("revision":7,"keys_only":true)", kKvKeysOnly | kKvSortPage, 7},
      {range_request, R"("min_mod_revision":1,"count_only":true)", kKvCountOnly, 0},
      {range_request, R"("sort_order":"DESCEND")", kKvDescending, 0},
      {put_request, R"("prev_kv":true,"ignore_value":true)", kKvWithItems | kKvKeepValue, 0},
      {put_request, R"("ignore_lease":true)", kKvKeepLease, 0},
      {delete_request, R"("prev_kv":true)", kKvWithItems, 0},
      {txn_request, R"("compare":[{"key":"YQ==","target":"MOD","mod_revision":3}])", 0, 3},
      {txn_request, R"("compare":[{"key":"YQ==","target":"LEASE","lease":9}])", 0, 9},
  };
  for (const auto& each : cases) {
    const std::string bytes = protobuf_of(each.message, R"({"key":"YQ==",)" + each.fields + '}');
    KvProgram program;
    ASSERT_TRUE(decode_kv_request(each.message, bytes, kMaxOps, &program).ok()) << each.fields;
    EXPECT_EQ(program.operations.back().flags, each.flags) << each.fields;
    EXPECT_EQ(program.operations.back().number, each.number) << each.fields;
  }
}

TEST(KvRequest, LimitsTheDepthOfTransactions) {
  std::string bytes;
  for (int depth = 1; depth <= 33; ++depth) {
    for (const char tag : {'\x22', '\x12'}) {  // request_txn, success
      const size_t size = bytes.size();
      bytes.insert(0, {tag, static_cast<char>(size | 0x80U), static_cast<char>(size >> 7U)});
    }
    KvProgram program;
    EXPECT_EQ(decode_kv_request(Message::txn_request, bytes, 128, &program).ok(), depth <= 32);
  }
}

}  // namespace
}  // namespace grey::etcd
