#include "import/capacity.h"

#include <gtest/gtest.h>
#include <boost/json/parse.hpp>

namespace greyctl {
namespace {

TEST(CapacityDemand, CountsOnlyTheSlotsOfEachDisk) {
  const boost::json::value capacity = boost::json::parse(R"({"disks":[
      {"node":"low", "available_bytes":0, "slots":[{"begin":0, "end":8192}]},
      {"node":"high", "available_bytes":4000, "slots":[{"begin":8192, "end":16384}]},
      {"node":"down", "available_bytes":null, "slots":[{"begin":0, "end":8192}]}]})");
  CapacityDemand demand;
  demand.add_records("a", 1, 1000);  // slot 15495
  EXPECT_EQ(demand.disk_problem(capacity), "");
  EXPECT_TRUE(demand.unknown_disks(capacity).empty());
  demand.add_records("a", 1, 1000);
  EXPECT_TRUE(demand.disk_problem(capacity).starts_with("high needs"));
  demand.add_records("b", 1, 0);  // slot 3300
  EXPECT_TRUE(demand.disk_problem(capacity).starts_with("low needs"));
  EXPECT_EQ(demand.unknown_disks(capacity), std::vector<std::string>{"down"});
}

TEST(CapacityDemand, AQuotaMustAdmitEveryPutOnTheWay) {
  const auto fits = [](const std::string& available, const std::vector<int64_t>& growths) {
    CapacityDemand demand;
    for (const int64_t growth : growths) demand.add_quota_use("p", growth);
    const std::string text = R"({"quotas":[{"prefix":"p", "available_bytes":)" + available + "}]}";
    return demand.quota_problem(boost::json::parse(text)).empty();
  };
  EXPECT_TRUE(fits("10", {4, 6}));
  EXPECT_TRUE(fits("10", {-20, 30}));
  EXPECT_TRUE(fits("0", {}));
  EXPECT_FALSE(fits("10", {30, -20}));
  EXPECT_FALSE(fits("10", {10, -1}));
  EXPECT_FALSE(fits("null", {1}));
}

}  // namespace
}  // namespace greyctl
