#include "members/member_addresses.h"

#include <gtest/gtest.h>

#include "grey/glue/bytes.h"

namespace grey::etcd {
namespace {

TEST(MemberAddressesTest, AnotherClustersOrChangedBytesAreRejected) {
  const MemberAddresses members{{2, {{"default", "a:1"}, {"k", "a:2"}}}, {7, {}}};
  const std::string bytes = encode_member_addresses("one", members);
  EXPECT_EQ(decode_member_addresses("one", view_of(bytes)), members);
  EXPECT_FALSE(decode_member_addresses("two", view_of(bytes)));
  EXPECT_FALSE(decode_announcement(view_of(bytes)));
  for (size_t i = 0; i < bytes.size(); ++i) {
    std::string changed = bytes;
    ++changed[i];
    EXPECT_FALSE(decode_member_addresses("one", view_of(changed))) << i;
    EXPECT_FALSE(decode_member_addresses("one", view_of(bytes.substr(0, i)))) << i;
  }
}

TEST(MemberAddressesTest, OnlyWildcardHostsAreReplaced) {
  EXPECT_EQ(reachable_addresses({{"a", "0.0.0.0:1"}, {"b", "[::]:2"}, {"c", "h:3"}}, "[fd::1]:9"),
            (KeyspaceAddresses{{"a", "[fd::1]:1"}, {"b", "[fd::1]:2"}, {"c", "h:3"}}));
}

}  // namespace
}  // namespace grey::etcd
