// The checks that name keys, clients and prefixes.
#include <gmock/gmock.h>

#include <boost/json.hpp>

#include "doctor/bundle.h"
#include "doctor/checks.h"

namespace greyctl::doctor {
namespace {

using testing::HasSubstr;
using testing::Not;

Documents busy_cluster() {
  Documents documents;
  documents.stats.body = boost::json::parse(R"({
    "shards":[{"shard":0, "leader":"a", "reads_per_s":100, "writes_per_s":0},
              {"shard":1, "leader":"a", "reads_per_s":2000, "writes_per_s":5}],
    "busiest_keys":[{"key":"canary-0", "shard":0, "reads_per_s":99},
                    {"key_base64":"Y2FuYXJ5/xs=", "shard":1, "reads_per_s":90, "writes_per_s":5}],
    "busiest_clients":[{"identity":"token:canary", "address":"canary-host", "reads_per_s":2100}]
  })");
  return documents;
}

CheckResult check_quota_usage(const boost::json::value& used, bool exceeded) {
  const boost::json::object quota{
      {"prefix", "app\n"}, {"limit_bytes", 1000}, {"used_bytes", used}, {"exceeded", exceeded}};
  Documents documents;
  documents.quotas.body = boost::json::object{{"quotas", boost::json::array({quota})}};
  return check_quotas(documents);
}

TEST(DoctorUsage, AHotShardNamesItsBusiestKeyAndTheBusiestClient) {
  EXPECT_THAT(check_hot_shards(busy_cluster()).findings.at(0).cause,
              HasSubstr(R"(busiest key: 'canary\xFF\x1B' (95 requests/s); busiest client: )"
                        "token:canary at canary-host (2100 requests/s)."));
}

TEST(DoctorUsage, ABundleNamesNoKeyClientOrPrefix) {
  Documents documents = busy_cluster();
  documents.quotas.body = boost::json::parse(R"({"quotas":[{"prefix":"canary/", "exceeded":true},
      {"prefix_base64":"Y2FuYXJ5/xs=", "exceeded":true}]})");
  const ArchiveFiles files = bundle_files(documents, {});
  EXPECT_THAT(files.at("findings.txt"), HasSubstr("name hidden (95 requests/s)"));
  EXPECT_THAT(files.at("findings.txt"), HasSubstr("A quota is exceeded"));
  for (const auto& [name, content] : files) {
    EXPECT_THAT(content, Not(HasSubstr("canary"))) << name;
    EXPECT_THAT(content, Not(HasSubstr("Y2FuYXJ5"))) << name;
  }
}

TEST(DoctorUsage, GradesQuotas) {
  EXPECT_TRUE(check_quota_usage(899, false).findings.empty());
  const Finding nearly_full = check_quota_usage(900, false).findings.at(0);
  EXPECT_EQ(nearly_full.id, "quotas.nearly_full");
  EXPECT_EQ(nearly_full.severity, Severity::advice);
  const Finding exceeded = check_quota_usage(1001, true).findings.at(0);
  EXPECT_EQ(exceeded.id, "quotas.exceeded");
  EXPECT_EQ(exceeded.severity, Severity::warning);
  EXPECT_THAT(exceeded.cause, HasSubstr(R"('app\n' is exceeded: 1001 bytes of 1000 bytes.)"));
}

TEST(DoctorUsage, AnUnmeasuredQuotaIsInconclusive) {
  const CheckResult result = check_quota_usage(nullptr, false);
  EXPECT_TRUE(result.findings.empty() && result.unknown.empty());
  EXPECT_EQ(result.inconclusive.size(), 1U);
}

}  // namespace
}  // namespace greyctl::doctor
