#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "failure.h"
#include "repository/s3_replies.h"
#include "repository/s3_settings.h"

namespace greyctl::backups {
namespace {

using testing::ElementsAre;
using testing::Pair;

S3Settings settings_from(std::map<std::string, std::string> variables) {
  variables.emplace("AWS_ACCESS_KEY_ID", "id");
  variables.emplace("AWS_SECRET_ACCESS_KEY", "secret");
  return load_s3_settings([&variables](const char* name) {
    return variables.contains(name) ? variables[name].c_str() : nullptr;
  });
}

TEST(S3Settings, ParsesLocations) {
  EXPECT_EQ(parse_s3_url("s3://bucket").prefix, "");
  EXPECT_EQ(parse_s3_url("s3://bucket/").bucket, "bucket");
  EXPECT_EQ(parse_s3_url("s3://bucket/a b/c//").prefix, "a b/c/");
  for (const char* bad : {"s3://", "s3:///a", "s3://id:secret@bucket", "s3://host:9000/bucket",
                          "s3://bucket/a//b", "s3://bucket/../b", "s3://../b"}) {
    EXPECT_THROW(parse_s3_url(bad), Failure) << bad;
  }
}

// These only build strings.
TEST(S3Settings, ChoosesTheAddressingStyle) {
  EXPECT_EQ(bucket_url(settings_from({}), "b-1"), "https://b-1.s3.us-east-1.amazonaws.com");
  EXPECT_EQ(bucket_url(settings_from({{"AWS_DEFAULT_REGION", "cn-north-1"}}), "a.b"),
            "https://s3.cn-north-1.amazonaws.com.cn/a.b");
  EXPECT_EQ(bucket_url(settings_from({{"AWS_ENDPOINT_URL", "http://127.0.0.1:1"},
                                      {"AWS_ENDPOINT_URL_S3", "http://127.0.0.1:2/"}}),
                       "b"),
            "http://127.0.0.1:2/b");
}

TEST(S3Settings, RefusesUnusableValues) {
  EXPECT_THROW(settings_from({{"AWS_SECRET_ACCESS_KEY", ""}}), Failure);
  EXPECT_THROW(settings_from({{"AWS_SESSION_TOKEN", "a\r\nb: c"}}), Failure);
  EXPECT_THROW(settings_from({{"AWS_REGION", "a.example/"}}), Failure);
  EXPECT_THROW(settings_from({{"AWS_ENDPOINT_URL", "127.0.0.1:9000"}}), Failure);
}

TEST(S3Settings, ReadsOneSectionWithNestedSettings) {
  EXPECT_THAT(
      parse_aws_section("[default]\nregion=a\n[ profile p ]\r\n# c\nRegion = b\r\ns3 =\n"
                        "  addressing_style = path\ntoken = x==\n[other]\nz=1",
                        "profile p"),
      ElementsAre(Pair("region", "b"), Pair("s3.addressing_style", "path"), Pair("token", "x==")));
}

TEST(S3Replies, DecodesKeysOnlyIfTheServerEncodedThem) {
  const std::string head = R"(<?xml version="1.0"?><ListBucketResult xmlns="urn:s3">)";
  const std::string rest =
      "<IsTruncated>true</IsTruncated><NextContinuationToken>t+/=</NextContinuationToken>"
      "<Contents><Key>a+b%2B%c3%a9&amp;%2F</Key><Size>1</Size></Contents></ListBucketResult>";
  const S3Page page = parse_s3_page(head + "<EncodingType>url</EncodingType>" + rest).value();
  EXPECT_THAT(page.keys, ElementsAre("a b+\xc3\xa9&/"));
  EXPECT_EQ(page.next_token, "t+/=");
  EXPECT_THAT(parse_s3_page(head + rest).value().keys, ElementsAre("a+b%2B%c3%a9&%2F"));
}

TEST(S3Replies, NeverTakesAnIncompletePageForTheLast) {
  const std::string page = "<ListBucketResult><IsTruncated>false</IsTruncated></ListBucketResult>";
  EXPECT_TRUE(parse_s3_page(page));
  for (size_t size = 0; size < page.size(); ++size) {
    EXPECT_FALSE(parse_s3_page(page.substr(0, size))) << size;
  }
  EXPECT_FALSE(
      parse_s3_page("<ListBucketResult><IsTruncated>true</IsTruncated></ListBucketResult>"));
  EXPECT_FALSE(parse_s3_page("<Error><Code>InternalError</Code></Error>"));
}

TEST(S3Replies, SurvivesDeepNesting) {
  for (const char* unit : {"<a>", "<a b=\"></x></x>\">", "<a><!--></x></x></x>-->"}) {
    std::string xml = "<Error>";
    for (int i = 0; i < 200'000; ++i) xml += unit;
    EXPECT_EQ(parse_s3_error(xml).code, "");
  }
}

TEST(S3Replies, ClassifiesErrors) {
  const S3Error error = parse_s3_error("<Error><Code>SlowDown</Code><Region>r</Region></Error>");
  EXPECT_EQ(error.region, "r");
  EXPECT_TRUE(is_retryable(503, error));
  EXPECT_TRUE(is_retryable(400, {"RequestTimeout", "", ""}));
  EXPECT_FALSE(is_retryable(403, {"AccessDenied", "", ""}));
  EXPECT_FALSE(is_retryable(507, {}));
}

}  // namespace
}  // namespace greyctl::backups
