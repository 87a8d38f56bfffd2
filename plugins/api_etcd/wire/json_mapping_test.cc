#include "wire/json_mapping.h"

#include <gtest/gtest.h>

#include <stdexcept>

#include "testing/messages.h"
#include "wire/json_scalars.h"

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
      {header, R"({"cluster_id":18446744073709551615})",
       R"({"cluster_id":"18446744073709551615"})"},
      {watch_create, R"({"filters":["NODELETE",0],"fragment":true})",
       R"({"filters":["NODELETE","NOPUT"],"fragment":true})"},
      {txn_request, R"({"compare":[{},{}],"success":[{"request_txn":{}}]})",
       R"({"compare":[{},{}],"success":[{"request_txn":{}}]})"},
      {authenticate_request, R"({"name":"a\"\n"})", R"({"name":"a\"\n"})"},
      {range_request, R"({"x":[{"key":[1,{}]},"a"],"key":"YQ=="})", R"({"key":"YQ=="})"},
      {range_request, R"({"k\u0065y":"\u0059Q==","sort_order":2.0,"limit":9007199254740993.0})",
       R"({"key":"YQ==","sort_order":"DESCEND","limit":"9007199254740993"})"},
      {request_op, R"({"request_put":null,"request_range":{}})", R"({"request_range":{}})"},
      {request_op, R"({"request_put":{},"request_range":{}})",
       R"("request_put" and "request_range" exclude each other)"},
      {range_request, R"({"key":1234})", R"(invalid value for "key": expected base64)"},
      {range_request, R"({"limit":[1]})", R"(invalid value for "limit")"},
      {range_request, R"({"keys_only":"true"})", R"(invalid value for "keys_only")"},
      {range_request, R"({"key":"YQ==")", "the body is not JSON: incomplete JSON"},
      {txn_request, R"({"success":[null]})", "a message must be a JSON object"},
      {txn_request, R"({"success":[[]]})", "a message must be a JSON object"},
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

TEST(JsonMapping, ASingularFieldThatOccursTwiceIsStillValidJson) {
  const std::string twice = R"({"limit":"1","limit":"2"})";
  EXPECT_EQ(canonical(Message::range_request, twice), twice);
}

TEST(JsonMapping, AnIntegerMayHaveAFractionAndAnExponent) {
  for (const char* text : {"30", "30.0", "3e1", "3E+1", "300e-1", "0.03e3"}) {
    EXPECT_EQ(varint_from_json(FieldType::int64, text), 30U) << text;
  }
  EXPECT_EQ(varint_from_json(FieldType::int64, "-0.0e99999999999"), 0U);
  EXPECT_EQ(varint_from_json(FieldType::int64, "9223372036854775807.0"), uint64_t{INT64_MAX});
  EXPECT_EQ(varint_from_json(FieldType::int64, "-9223372036854775808"), uint64_t{1} << 63U);
  EXPECT_EQ(varint_from_json(FieldType::uint64, "1e19"), 10'000'000'000'000'000'000U);
  for (const char* text : {"", "-", "+1", " 1", "1 ", "1.", ".1", "1e", "1e+-1", "0x1", "1e-1",
                           "1.0000000000000000001", "1e19", "2e19", "1e99999999999"}) {
    EXPECT_EQ(varint_from_json(FieldType::int64, text), std::nullopt) << text;
  }
  EXPECT_EQ(varint_from_json(FieldType::uint64, "-1"), std::nullopt);
  EXPECT_EQ(varint_from_json(FieldType::enumeration, "4294967298"), std::nullopt);
}

TEST(JsonMapping, BytesMayUseEitherAlphabet) {
  for (const char* text : {"+/8=", "-_8=", "-_8", "-_9", "+/\r\n8=\n"}) {
    EXPECT_EQ(bytes_from_json(text), "\xfb\xff") << text;
  }
  EXPECT_EQ(bytes_from_json(""), "");
  for (const char* text : {"Y", "=", "YQ===", "YWJj=", "YQ=Q", "Y Q=", "YQ==YQ=="}) {
    EXPECT_EQ(bytes_from_json(text), std::nullopt) << text;
  }
}

TEST(JsonMapping, UsesTheFieldNumbersOfEtcd) {
  EXPECT_EQ(protobuf_of(Message::compare, R"({"target":"MOD","key":"eA==","range_end":"eQ=="})"),
            "\x10\x02\x1a\x01x\x82\x04\x01y");
}

}  // namespace
}  // namespace grey::etcd
