#include "etcd/quota_forecast.h"

#include <gtest/gtest.h>

#include <boost/json/parse.hpp>

namespace greyctl {
namespace {

// The keyspace k has one key that counts 100 bytes, and gets two that count 60 each.
bool fits_quota(const std::string& prefix, int limit_bytes, const std::string& used_bytes) {
  const std::string quotas = R"({"quotas":[{"prefix":")" + prefix + R"(","limit_bytes":)" +
                             std::to_string(limit_bytes) + R"(,"used_bytes":)" + used_bytes + "}]}";
  QuotaForecast forecast("k", boost::json::parse(quotas),
                         boost::json::parse(R"({"keys":1,"bytes":51})"));
  for (const char* key : {"a", "b"}) forecast.add({key, "0123456789"});
  return forecast.problem().empty();
}

TEST(QuotaForecastTest, CountsTheNewKeysInsteadOfTheOldOnes) {
  EXPECT_TRUE(fits_quota("__keyspace__/{k}/", 120, "null"));
  EXPECT_FALSE(fits_quota("__keyspace__/{k}/", 119, "100"));
  EXPECT_TRUE(fits_quota("", 1020, "1000"));
  EXPECT_FALSE(fits_quota("", 1019, "1000"));
}

TEST(QuotaForecastTest, CountsOnlyTheKeysUnderThePrefix) {
  EXPECT_TRUE(fits_quota("__keyspace__/{k}/a", 60, "0"));
  EXPECT_FALSE(fits_quota("__keyspace__/{k}/a", 59, "0"));
  EXPECT_TRUE(fits_quota("__keyspace__/{other}/", 1, "1000"));
}

TEST(QuotaForecastTest, DoesNotGuessTheUsageOfOtherKeys) {
  EXPECT_FALSE(fits_quota("__keyspace__/", 1'000'000, "null"));
}

}  // namespace
}  // namespace greyctl
