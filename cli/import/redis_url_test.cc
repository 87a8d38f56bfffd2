#include "import/redis_url.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "failure.h"

namespace greyctl {
namespace {

std::string redis_url_parts(std::string_view text) {
  try {
    const RedisUrl url = parse_redis_url(text);
    return url.name() + "|" + url.user + "|" + url.password;
  } catch (const Failure& failure) {
    return failure.what();
  }
}

TEST(RedisUrl, ParsesEveryPart) {
  EXPECT_EQ(redis_url_parts("redis://host"), "Redis at host:6379/0||");
  EXPECT_EQ(redis_url_parts("redis://[::1]/"), "Redis at [::1]:6379/0||");
  EXPECT_EQ(redis_url_parts("redis://ann:a%25%2f@[::1]:7/3"), "Redis at [::1]:7/3|ann|a%/");
  EXPECT_EQ(redis_url_parts("redis://:a@b/c:d@host/15"), "Redis at host:6379/15||a@b/c:d");
  EXPECT_EQ(redis_url_parts("redis://secret@host"), "Redis at host:6379/0||secret");
}

TEST(RedisUrl, ErrorsDoNotQuoteIt) {
  for (const char* url :
       {"redis://:secret", "redis://:secret@", "redis://:secret%@host", "redis://:secret@host/x",
        "redis://host?password=secret", "rediss://:secret@host", "http://:secret@host"}) {
    EXPECT_THAT(redis_url_parts(url), testing::StartsWith("invalid Redis URL")) << url;
    EXPECT_THAT(redis_url_parts(url), testing::Not(testing::HasSubstr("secret"))) << url;
  }
}

TEST(RedisUrl, IsRedactedInOtherErrors) {
  EXPECT_EQ(redact_redis_password("unexpected 'redis://a:b@c@host'"),
            "unexpected 'redis://***@host'");
  EXPECT_EQ(redact_redis_password("a@b redis://host"), "a@b redis://host");
  EXPECT_EQ(redact_redis_password("key 'a@b'"), "key 'a@b'");
}

}  // namespace
}  // namespace greyctl
