#include "recovery/partial_txns.h"

#include <gmock/gmock.h>

#include "layout/recovery_reports.h"
#include "recovery/control_edits.h"

namespace grey::kv {
namespace {

using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Not;

TEST(PartialTxnReports, NameTheTransactionOnceAndNeverItsKey) {
  ControlState state;
  EXPECT_TRUE(record_partial_txn(&state, {{2, 0, 77}, 4, "secret"}, "node-1"));
  EXPECT_FALSE(record_partial_txn(&state, {{2, 0, 77}, 5, "secret"}, "node-2"));
  EXPECT_THAT(unacknowledged_recoveries(state),
              ElementsAre(AllOf(HasSubstr("transaction 2-77 in shard 3"), HasSubstr("node-1"),
                                Not(HasSubstr("secret")))));
}

TEST(PartialTxnReports, AreBoundedAndEndWithTheAcknowledgement) {
  ControlState state;
  for (uint64_t birth = 0; birth < 100; ++birth) {
    EXPECT_EQ(record_partial_txn(&state, {{1, 0, birth}, 1, ""}, "node-1"),
              birth <= kListedPartialTxns);
  }
  ASSERT_EQ(unacknowledged_recoveries(state).size(), kListedPartialTxns + 1);
  EXPECT_THAT(unacknowledged_recoveries(state).back(), HasSubstr("more transactions"));
  EXPECT_TRUE(acknowledge_recoveries(&state));
  EXPECT_TRUE(state.others.empty());
}

}  // namespace
}  // namespace grey::kv
