#include "wire/json_mapping.h"

#include <gtest/gtest.h>

#include <stdexcept>

#include "testing/messages.h"

namespace grey::etcd {
namespace {

// As the plugin would write it, or what is wrong.
std::string canonical(Message message, std::string_view json) {
  try {
    return json_of(message, protobuf_of(message, json));
  } catch (const std::invalid_argument& error) {
    return error.what();
  }
}

TEST(JsonMapping, ConvertsInBothDirections) {
  using enum Message;
  const struct {
    Message message;
    const char* given;
    const char* expected;
  } cases[] = {
      {range_request, R"({"unknown":1,"key":null})", "{}"},
      {range_request, R"({"key":"YQ"})", R"({"key":"YQ=="})"},
      {range_request, R"({"rangeEnd":"Yg==","keysOnly":true})",
       R"({"range_end":"Yg==","keys_only":true})"},
      {range_request, R"({"limit":5,"revision":"-1"})", R"({"limit":"5","revision":"-1"})"},
      {range_request, R"({"sort_order":2,"sort_target":"VALUE"})",
       R"({"sort_order":"DESCEND","sort_target":"VALUE"})"},
      {header, R"({"cluster_id":-1})", R"({"cluster_id":"18446744073709551615"})"},
      {watch_create, R"({"filters":["NODELETE",0],"fragment":true})",
       R"({"filters":["NODELETE","NOPUT"],"fragment":true})"},
      {txn_request, R"({"compare":[{},{}],"success":[{"request_txn":{}}]})",
       R"({"compare":[{},{}],"success":[{"request_txn":{}}]})"},
      {authenticate_request, R"({"name":"a\"\n"})", R"({"name":"a\"\n"})"},
      {range_request, "[]", "a message must be a JSON object"},
      {range_request, R"({"key":"!"})", R"(invalid value for "key": expected base64)"},
      {range_request, R"({"limit":"5x"})", R"(invalid value for "limit")"},
      {range_request, R"({"limit":1.5})", R"(invalid value for "limit")"},
      {range_request, R"({"limit":"9223372036854775808"})", R"(invalid value for "limit")"},
      {range_request, R"({"keys_only":1})", R"(invalid value for "keys_only")"},
      {range_request, R"({"sort_order":"UP"})", R"(invalid value for "sort_order")"},
      {txn_request, R"({"compare":{}})", R"("compare" must be an array)"},
      {txn_request, R"({"success":[1]})", "a message must be a JSON object"},
  };
  for (const auto& each : cases) {
    EXPECT_EQ(canonical(each.message, each.given), each.expected) << each.given;
  }
}

TEST(JsonMapping, UsesTheFieldNumbersOfEtcd) {
  EXPECT_EQ(protobuf_of(Message::compare, R"({"target":"MOD","key":"eA==","range_end":"eQ=="})"),
            "\x10\x02\x1a\x01x\x82\x04\x01y");
}

}  // namespace
}  // namespace grey::etcd
