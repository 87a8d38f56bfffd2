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
                        "profile p")
          .value(),
      ElementsAre(Pair("region", "b"), Pair("s3.addressing_style", "path"), Pair("token", "x==")));
}

TEST(S3Settings, ReadsProfilesAsPeopleWriteThem) {
  for (const char* text : {"\xEF\xBB\xBF[profile \"a b\"]\rurl: http://h:1\r",
                           " [profile   'a b'] # c\n  unset =\n  url = \"http://h:1\" ; c"}) {
    EXPECT_THAT(parse_aws_section(text, "profile a b").value(),
                ElementsAre(Pair("url", "http://h:1")));
  }
  EXPECT_FALSE(parse_aws_section("[a]", "b"));
  EXPECT_THROW(settings_from({{"AWS_PROFILE", "misspelt"}}), Failure);
}

// This and the next two tests only build strings, too.
TEST(S3Settings, KnowsAmazonsEndpoints) {
  EXPECT_EQ(bucket_url(settings_from({{"AWS_REGION", "eusc-de-east-1"}}), "b"),
            "https://b.s3.eusc-de-east-1.amazonaws.eu");
  EXPECT_EQ(settings_from({{"AWS_REGION", "us-isob-east-1"}}).sts_url,
            "https://sts.us-isob-east-1.sc2s.sgov.gov");
  const S3Settings both =
      settings_from({{"AWS_USE_FIPS_ENDPOINT", "True"}, {"AWS_USE_DUALSTACK_ENDPOINT", "true"}});
  EXPECT_EQ(bucket_url(both, "b"), "https://b.s3-fips.dualstack.us-east-1.amazonaws.com");
  EXPECT_EQ(both.sts_url, "https://sts-fips.us-east-1.api.aws");
}

TEST(S3Settings, AcceptsOnlyLocalContainerEndpointsWithoutTls) {
  const auto with_url = [](const char* url) {
    return settings_from({{"AWS_ACCESS_KEY_ID", ""}, {"AWS_CONTAINER_CREDENTIALS_FULL_URI", url}});
  };
  for (const char* url : {"http://127.0.0.2:1/a", "http://[::1]:1", "https://a.invalid/"}) {
    EXPECT_EQ(with_url(url).credentials.url, url);
  }
  for (const char* url : {"http://a.invalid/", "http://127.0.0.1.invalid/",
                          "http://127.0.0.1:1@a.invalid/", "127.0.0.1"}) {
    EXPECT_THROW(with_url(url), Failure) << url;
  }
}

TEST(S3Settings, RedirectsKeepTlsAndTheDomain) {
  const WebUrl from = parse_web_url("https://s3.invalid/b").value();
  EXPECT_EQ(redirect_target(from, "https://EU.s3.invalid:443/a+b%7e?z=%2b&a").value().text(),
            "https://eu.s3.invalid/a%2Bb~?a=&z=%2B");
  for (const char* location : {"", "http://s3.invalid/b", "https://xs3.invalid/b", "//a.invalid"}) {
    EXPECT_FALSE(redirect_target(from, location)) << location;
  }
}

// Only compares strings.
TEST(S3Settings, RedirectsWithinAmazonStayOnS3) {
  const auto follows = [](const std::string& name) {
    const WebUrl from = parse_web_url("https://b.s3.us-east-1.amazonaws.com").value();
    return redirect_target(from, "https://" + name + ".amazonaws.com/k").has_value();
  };
  for (const char* name : {"s3", "b.s3-eu-west-1", "b.s3-fips.dualstack.us-west-2"}) {
    EXPECT_TRUE(follows(name)) << name;
  }
  for (const char* name : {"a.execute-api.us-east-1", "s3-a.us-east-1.elb", "s3-a.elb.us-east-1"}) {
    EXPECT_FALSE(follows(name)) << name;
  }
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
  for (const char* code : {"RequestTimeout", "KMS.ThrottlingException", "TokenRefreshRequired"}) {
    EXPECT_TRUE(is_retryable(400, {code, "", ""})) << code;
  }
  EXPECT_FALSE(is_retryable(403, {"AccessDenied", "", ""}));
  EXPECT_FALSE(is_retryable(507, {}));
}

}  // namespace
}  // namespace greyctl::backups
