#include "serializability.h"

#include <gtest/gtest.h>

#include <utility>

namespace grey::sim {
namespace {

constexpr char kCycle[] = "dependency cycle";

HistoryTxn committed(uint64_t from, uint64_t to, std::vector<ListRead> reads,
                     std::vector<ListWrite> writes = {}) {
  return {TxnFate::committed, from, to, std::move(reads), std::move(writes)};
}

HistoryTxn in_doubt(uint64_t from, std::vector<ListWrite> writes) {
  return {TxnFate::unknown, from, 0, {}, std::move(writes)};
}

ListRead missing(const char* key) {
  return {key, {}, 0};
}

void expect_anomaly(const std::string& name, const TxnHistory& history) {
  EXPECT_EQ(find_anomaly(history).substr(0, name.size()), name);
}

TEST(Serializability, AcceptsASerialHistory) {
  EXPECT_EQ(find_anomaly({committed(0, 1, {missing("x")}, {{"x", 1, 10}, {"y", 2, 10}}),
                          committed(2, 3, {{"x", {1}, 10}}, {{"x", 3, 11}}),
                          committed(4, 5, {}, {{"y", 4, 12, true}}),
                          committed(6, 7, {{"x", {1, 3}, 11}, {"y", {4}, 12}})}),
            "");
}

TEST(Serializability, OverlappingTransactionsTakeEitherOrder) {
  EXPECT_EQ(find_anomaly({committed(0, 5, {}, {{"x", 1, 10}}), committed(5, 6, {missing("x")})}),
            "");
}

TEST(Serializability, AnUnknownOutcomeMayCommitLateOrNever) {
  const HistoryTxn writer = in_doubt(0, {{"x", 1}, {"y", 2}});
  const HistoryTxn early = committed(5, 6, {missing("x"), missing("y")});
  EXPECT_EQ(find_anomaly({writer, early}), "");
  EXPECT_EQ(find_anomaly({writer, early, committed(7, 8, {{"x", {1}, 10}, {"y", {2}, 10}})}), "");
}

TEST(Serializability, FindsAPartialCommit) {
  expect_anomaly(
      kCycle, {in_doubt(0, {{"x", 1}, {"y", 2}}), committed(5, 6, {{"x", {1}, 10}, missing("y")})});
}

TEST(Serializability, FindsAStaleRead) {
  expect_anomaly(kCycle, {committed(0, 1, {}, {{"x", 1, 10}}), committed(2, 3, {missing("y")}),
                          committed(4, 5, {missing("x")})});
}

TEST(Serializability, FindsAReadFromTheFuture) {
  expect_anomaly(kCycle, {committed(0, 1, {{"x", {1}, 10}}), in_doubt(2, {{"x", 1}})});
}

TEST(Serializability, FindsWriteSkew) {
  expect_anomaly(kCycle, {committed(0, 9, {missing("x")}, {{"y", 1, 10}}),
                          committed(0, 9, {missing("y")}, {{"x", 2, 10}})});
}

TEST(Serializability, FindsAWriteCycle) {
  expect_anomaly(kCycle, {committed(0, 9, {}, {{"x", 1, 10}, {"y", 2, 11}}),
                          committed(0, 9, {}, {{"x", 3, 11}, {"y", 4, 10}})});
}

TEST(Serializability, FindsALongFork) {
  expect_anomaly(kCycle, {committed(0, 9, {}, {{"x", 1, 10}}), committed(0, 9, {}, {{"y", 2, 10}}),
                          committed(0, 9, {{"x", {1}, 10}, missing("y")}),
                          committed(0, 9, {missing("x"), {"y", {2}, 10}})});
}

TEST(Serializability, FindsAnAbortedRead) {
  expect_anomaly("aborted read",
                 {{TxnFate::failed, 0, 0, {}, {{"x", 1}}}, committed(2, 3, {{"x", {1}, 10}})});
}

TEST(Serializability, FindsAnElementOfAnotherKey) {
  expect_anomaly("unwritten element", {in_doubt(0, {{"y", 1}}), committed(2, 3, {{"x", {1}, 10}})});
}

TEST(Serializability, FindsDuplicates) {
  expect_anomaly("duplicate write", {in_doubt(0, {{"x", 1}}), committed(2, 3, {{"x", {1, 1}, 9}})});
  expect_anomaly("duplicate write",
                 {committed(0, 1, {}, {{"x", 1, 10, true}}), committed(2, 3, {{"x", {1}, 11}})});
}

TEST(Serializability, FindsLostAppends) {
  expect_anomaly("lost write", {committed(0, 9, {}, {{"x", 1, 10}}), in_doubt(0, {{"x", 2}}),
                                committed(0, 9, {{"x", {2}, 11}})});
  expect_anomaly("lost write",
                 {in_doubt(0, {{"x", 1}}), in_doubt(0, {{"x", 2}}),
                  committed(0, 9, {{"x", {1}, 10}}), committed(0, 9, {{"x", {2}, 11}})});
  expect_anomaly(kCycle, {committed(0, 1, {}, {{"x", 1}}), committed(2, 3, {missing("x")})});
}

TEST(Serializability, FindsAPutThatALockOverwrote) {
  expect_anomaly(kCycle,
                 {committed(0, 9, {}, {{"x", 1, 10}}), committed(2, 3, {}, {{"x", 2, 11, true}}),
                  committed(10, 11, {{"x", {1}, 10}})});
}

}  // namespace
}  // namespace grey::sim
