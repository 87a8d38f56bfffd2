#include "certs/rotation.h"

#include <gmock/gmock.h>

#include <boost/json.hpp>

namespace greyctl {
namespace {

using testing::HasSubstr;

// The nodes' certificates expire on day 50, and the old CA on day 100.
constexpr char kOld[] = R"({"subject":"CN=Grey CA","expires_ms":8640000000,"sha256":"aaaaaaaaaa"})";
constexpr char kNew[] = R"({"subject":"CN=Grey CA","expires_ms":9640000000,"sha256":"bbbbbbbbbb"})";

std::string node(const std::string& id, const std::string& authority,
                 const std::string& authorities) {
  return R"({"id":")" + id + R"(","certificate":{"subject":"CN=)" + id +
         R"(","expires_ms":4320000000,"authority":")" + authority + R"(","authorities":[)" +
         authorities + "]}}";
}

std::string step(const std::string& first, const std::string& second, uint64_t day = 0) {
  return next_step(
      certificates_of(boost::json::parse(R"({"members":[)" + first + "," + second + "]}")),
      day * 86'400'000);
}

TEST(Rotation, LeadsFromOneAuthorityToAnother) {
  const std::string both = std::string(kOld) + "," + kNew;
  const std::string old = "aaaaaaaaaa", next = "bbbbbbbbbb";
  EXPECT_THAT(step(node("n1", old, kOld), node("n2", old, kOld)), HasSubstr("none. To rotate"));
  EXPECT_THAT(step(node("n1", old, both), node("n2", old, kOld)),
              HasSubstr("append CN=Grey CA (bbbbbbbb) to ca_file on n2 before"));
  EXPECT_THAT(step(node("n1", next, both), node("n2", old, both)), HasSubstr("by it on n2"));
  EXPECT_THAT(step(node("n1", next, both), node("n2", next, both)),
              HasSubstr("remove the other CAs from ca_file on n1, n2"));
  EXPECT_THAT(step(node("n1", next, kNew), node("n2", next, both)), HasSubstr("ca_file on n2"));
  EXPECT_THAT(step(node("n1", next, kNew), node("n2", next, kNew)), HasSubstr("none. To rotate"));
}

TEST(Rotation, AsksToRenewWhatExpiresSoon) {
  const std::string first = node("n1", "aaaaaaaaaa", kOld);
  const std::string second = node("n2", "aaaaaaaaaa", kOld);
  EXPECT_THAT(step(first, second, 20), HasSubstr("none. To rotate"));
  EXPECT_THAT(step(first, second, 21), HasSubstr("(greyctl certs renew) on n1, n2"));
  EXPECT_THAT(step(first, second, 71), HasSubstr("replace the CA"));

  const std::string both = std::string(kOld) + "," + kNew;
  EXPECT_THAT(step(node("n1", "bbbbbbbbbb", both), node("n2", "bbbbbbbbbb", both), 21),
              HasSubstr("(greyctl certs renew) on n1, n2"));
}

TEST(Rotation, WaitsForANodeThatCannotBeSeen) {
  EXPECT_THAT(step(node("n1", "", kOld), R"({"id":"n2"})"), HasSubstr("reported by n2;"));
}

}  // namespace
}  // namespace greyctl
