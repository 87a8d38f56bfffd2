#include "optimistic/turn_table.h"

#include <gtest/gtest.h>

namespace grey::resp {
namespace {

using TurnIds = std::vector<uint64_t>;
constexpr uint32_t kHere = TurnTable::kThisNode;

TEST(TurnTable, TurnsFollowTicketsAndThenIds) {
  TurnTable table;
  table.add(2, {10, 1, {7}}, 0);
  table.add(kHere, {11, 3, {7}}, 0);
  table.add(kHere, {13, 2, {7}}, 0);
  table.add(kHere, {12, 2, {7}}, 0);
  EXPECT_EQ(table.next_ticket(), 4U);
  table.remove(3, 10, 0);
  EXPECT_EQ(table.take_granted(), TurnIds{});
  table.remove(2, 10, 0);
  for (const uint64_t id : {12U, 13U, 11U}) {
    EXPECT_TRUE(table.is_claimed(TurnIds{6, 7}));
    EXPECT_EQ(table.take_granted(), TurnIds{id});
    table.remove(kHere, id, 0);
  }
  EXPECT_FALSE(table.is_claimed(TurnIds{7}));
  EXPECT_TRUE(table.empty());
}

TEST(TurnTable, AContendedKeyDoesNotMakeOtherKeysLookClaimed) {
  TurnTable table;
  table.add(2, {1, 1, {7, 8}}, 0);
  table.add(3, {2, 2, {7}}, 0);
  EXPECT_FALSE(table.may_be_claimed(TurnIds{6, 9}));
  EXPECT_TRUE(table.may_be_claimed(TurnIds{6, 8}));
  table.remove(2, 1, 0);
  EXPECT_FALSE(table.may_be_claimed(TurnIds{8}));
  EXPECT_TRUE(table.may_be_claimed(TurnIds{7}));
  table.expire(kTurnLeaseNs);
  EXPECT_FALSE(table.may_be_claimed(TurnIds{7}));
}

TEST(TurnTable, AClaimWaitsForAllItsKeysAndIsNotOvertaken) {
  TurnTable table;
  table.add(2, {1, 1, {7}}, 0);
  table.add(kHere, {2, 2, {7, 8}}, 0);
  table.add(kHere, {3, 3, {8}}, 0);
  table.add(kHere, {4, 4, {9}}, 0);
  EXPECT_EQ(table.take_granted(), TurnIds{4});
  table.remove_node(2, 0);
  EXPECT_EQ(table.take_granted(), TurnIds{2});
}

TEST(TurnTable, ALateLowerTicketDoesNotGrantATurnTwice) {
  TurnTable table;
  table.add(kHere, {1, 5, {7}}, 0);
  table.add(2, {2, 4, {7}}, 0);
  table.remove(2, 2, 0);
  EXPECT_EQ(table.take_granted(), TurnIds{1});
}

TEST(TurnTable, EachLeaseRunsFromTheBeginningOfItsTurn) {
  TurnTable table;
  table.add(2, {1, 1, {7}}, 0);
  table.add(3, {2, 2, {7}}, 0);
  table.add(kHere, {3, 3, {7}}, 0);
  table.expire(kTurnLeaseNs);
  table.expire(2 * kTurnLeaseNs - 1);
  EXPECT_EQ(table.take_granted(), TurnIds{});
  table.expire(2 * kTurnLeaseNs);
  EXPECT_EQ(table.take_granted(), TurnIds{3});
}

TEST(TurnTable, RefusesDuplicatesAndClaimsBeyondItsLimit) {
  TurnTable table;
  EXPECT_TRUE(table.add(2, {0, 1, {7}}, 0));
  EXPECT_FALSE(table.add(3, {0, 2, {8}}, 0));
  for (uint64_t id = 1; id < kMaxTurnClaims; ++id) ASSERT_TRUE(table.add(2, {id, id, {7}}, 0));
  EXPECT_FALSE(table.add(2, {kMaxTurnClaims, 1, {7}}, 0));
}

TEST(TurnTable, DecodesOnlyClaimsWithFewAscendingKeys) {
  const std::string bytes = encode_turn_claim({1, 2, {3, 4}});
  EXPECT_EQ(encode_turn_claim(decode_turn_claim(bytes).value_or(TurnClaim{})), bytes);
  EXPECT_FALSE(decode_turn_claim(bytes.substr(0, 8)));
  EXPECT_FALSE(decode_turn_claim(bytes + "x"));
  EXPECT_FALSE(decode_turn_claim(encode_turn_claim({1, 2, {3, 3}})));
  TurnClaim large;
  for (uint64_t key = 0; key <= kMaxClaimKeys; ++key) large.keys.push_back(key);
  EXPECT_FALSE(decode_turn_claim(encode_turn_claim(large)));
}

}  // namespace
}  // namespace grey::resp
