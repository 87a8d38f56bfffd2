#include "pipeline_order.h"

#include <gtest/gtest.h>

namespace grey::sim {
namespace {

using Outcome = PipelinedRequest::Outcome;

PipelinedRequest put_at(uint64_t revision, Outcome outcome = Outcome::acknowledged) {
  return {OpKind::put, outcome, 0, revision};
}

PipelinedRequest get_of(uint64_t value) {
  return {OpKind::get, Outcome::acknowledged, value, 0};
}

TEST(PipelineOrderTest, AcceptsRequestsInOrder) {
  EXPECT_EQ(check_pipeline_order({get_of(0), put_at(7), put_at(9), get_of(3)}), "");
}

TEST(PipelineOrderTest, RejectsSwappedPuts) {
  EXPECT_EQ(check_pipeline_order({put_at(9), put_at(7)}), "put 2 was applied before put 1");
}

TEST(PipelineOrderTest, RejectsAGetThatIsEarlyOrLate) {
  EXPECT_NE(check_pipeline_order({put_at(7), get_of(0)}), "");
  EXPECT_NE(check_pipeline_order({get_of(2), put_at(0, Outcome::unknown)}), "");
}

TEST(PipelineOrderTest, OnlyAPutInDoubtMayTakeEffectLater) {
  EXPECT_EQ(check_pipeline_order({put_at(0, Outcome::unknown), put_at(7), get_of(1)}), "");
  EXPECT_NE(check_pipeline_order({put_at(0, Outcome::rejected), put_at(7), get_of(1)}), "");
}

}  // namespace
}  // namespace grey::sim
