#include "import/json_records.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>

namespace greyctl {
namespace {

// The records, then the warnings or the error, separated by '|'.
std::string read_in_pieces(std::string_view input, ImportFormat format, size_t piece) {
  std::string text;
  const auto source = [&](char* into, size_t size) {
    const size_t count = input.copy(into, std::min(size, piece));
    input.remove_prefix(count);
    return count;
  };
  const auto sink = [&text](const ImportRecord& record) {
    text += record.key + "=" + record.value;
    text += record.ttl_ms == 0 ? "|" : "+" + std::to_string(record.ttl_ms) + "|";
  };
  try {
    for (const std::string& warning : read_json_records(source, format, sink).warnings) {
      text += warning + "|";
    }
  } catch (const SourceError& error) {
    text += error.what();
  }
  return text;
}

std::string imported(const std::string& input, ImportFormat format = ImportFormat::detect) {
  std::string text = read_in_pieces(input, format, SIZE_MAX);
  EXPECT_EQ(read_in_pieces(input, format, 1), text);
  return text;
}

TEST(JsonRecords, ReadsJsonLines) {
  EXPECT_EQ(imported("\xEF\xBB\xBF\r\n"
                     R"({"key":"a","value":"","ttl":"1m30s"})"
                     "\r\n\r\n\xEF\xBB\xBF"
                     R"({"value_base64":"gA==","key_base64":"/w==","revision":"7","ttl":null})"),
            "a=+90000|\xFF=\x80|");
  EXPECT_EQ(imported(" \n"), "the input has no records|");
}

TEST(JsonRecords, ReportsTheLineOfABadRecord) {
  const std::pair<std::string, std::string> cases[] = {
      {R"({"key":"b"})", "\"value\" is missing"},
      {R"({"key":"","value":""})", "the key is missing or empty"},
      {R"({"key":"b","value":1})", "\"value\" must be a string"},
      {R"({"key":"b","value":"","value_base64":""})", "the record has both"},
      {R"({"key":"b","value_base64":"a"})", "\"value_base64\" is not valid base64"},
      {R"({"key":"b","value":"","tll":"1s"})", "unknown field \"tll\""},
      {R"({"key":"b","value":"","ttl":30})", "\"ttl\" must be a positive duration"},
      {R"({"key":"b","value":"","ttl":"0s"})", "\"ttl\" must be a positive duration"},
      {R"({"key":"b","value":"x)", "the input ends in the middle"},
      {"{\"key\":\"b\"\n{}", "invalid JSON"},
      {"b=1", "expected a JSON object"},
  };
  const std::string value(300, 'v');  // longer than the lookahead
  const std::string first = R"({"key":"a","value":")" + value + "\"}\n\n";
  const std::string before = "a=" + value + "|line 3: ";
  for (const auto& [record, error] : cases) {
    EXPECT_THAT(imported(first + record), testing::StartsWith(before + error));
  }
}

TEST(JsonRecords, ReadsEtcdOutput) {
  EXPECT_THAT(imported(R"({"header":{"cluster_id":14841639068965178418},"kvs":[)"
                       R"({"key":"YQ==","version":1,"value":"/w==","lease":7587},{"key":"Yg=="}],)"
                       R"("more":true,"count":3})"),
              testing::MatchesRegex("a=.\\|b=\\|1 leased key .*\\|.*one page.*\\|"));
  EXPECT_EQ(imported(R"({"header":{}})"), "the input has no records|");
  EXPECT_THAT(imported(R"({"count":1,"kvs":[{"key":"YQ=="}]})"),
              testing::StartsWith("line 1: no record up to here has a value"));
  EXPECT_THAT(imported(R"({"header":{},"kvs":[{"key":"YQ==","value":"MQ=="})"),
              testing::StartsWith("a=1|line 1: the input ends in the middle"));
  EXPECT_EQ(imported(R"({"kvs":[{"key":"YQ==","value":"MQ=="},{"key":"a"}]})"),
            "a=1|line 1, record 2: \"key\" is not valid base64");
}

TEST(JsonRecords, ReadsConsulAndScanOutput) {
  EXPECT_THAT(
      imported("[\n\t{\n\t\t\"key\": \"a\",\n\t\t\"flags\": 4,\n\t\t\"value\": \"MQ==\"\n\t},"
               R"({"key":"dir/","flags":0,"value":""}])"),
      testing::MatchesRegex("a=1\\|dir/=\\|.*flags: 1\\|"));
  EXPECT_EQ(imported(R"({"items":[{"key":"a","value":"1","revision":"2","ttl":"5ms"}]})"),
            "a=1+5|");
}

TEST(JsonRecords, DoesNotGuess) {
  const std::string list = R"([{"key":"a","value":"MQ=="}])";
  EXPECT_THAT(imported(list), testing::StartsWith("line 1, record 1: this list has no \"flags\""));
  EXPECT_EQ(imported(list, ImportFormat::consul), "a=1|");
  EXPECT_EQ(imported(R"({"key":"a","value":"1"})", ImportFormat::etcd),
            "line 1: the document has no \"kvs\"");
  EXPECT_EQ(imported("", ImportFormat::etcd), "line 1: the input is empty");
  EXPECT_THAT(imported("\x1F\x8B"), testing::HasSubstr("compressed"));
}

TEST(JsonRecords, DecodesUtf16AcrossReads) {
  const std::u16string text = u"\uFEFF{\"key\":\"\u00E9\u20AC\",\"value\":\"\U0001F600\"}";
  EXPECT_EQ(imported({reinterpret_cast<const char*>(text.data()), 2 * text.size()}),
            "\u00E9\u20AC=\U0001F600|");
}

TEST(JsonRecords, LimitsTheMemoryOfOneRecord) {
  bool has_begun = false;
  const auto endless = [&has_begun](char* into, size_t size) {
    if (!std::exchange(has_begun, true)) return std::string_view(R"({"key":")").copy(into, size);
    std::fill_n(into, size, 'a');
    return size;
  };
  EXPECT_THROW(read_json_records(endless, ImportFormat::detect, nullptr), SourceError);
}

}  // namespace
}  // namespace greyctl
