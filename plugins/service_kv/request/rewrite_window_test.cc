#include "request/rewrite_window.h"

#include <gtest/gtest.h>

#include "shard/txn.h"

namespace grey::kv {
namespace {

struct RewriteWindowTest : testing::Test {
  // Proposes as many of 100 writes as it may, applies them, and returns their number.
  uint32_t round(TxnVerb verb, uint64_t value_bytes) {
    Operation operation(OperationKind::txn);
    operation.payload = encode_txn({{}, {}, {{verb, view_of("key")}}});
    uint32_t count = 0;
    for (; count < 100 && window.admits(&operation, now_ns); ++count) window.proposed(operation);
    window.applied(count * value_bytes);
    for (uint32_t i = 0; i < count; ++i) window.resolved(operation, now_ns);
    return count;
  }

  RewriteWindow window;
  uint64_t now_ns = 1;
};

TEST_F(RewriteWindowTest, DoublesForSmallValuesAndRestartsAfterAPause) {
  for (const uint32_t size : {4, 8, 16, 32, 64, 100}) EXPECT_EQ(round(TxnVerb::touch, 100), size);
  now_ns += 60'000'000'000;
  EXPECT_EQ(round(TxnVerb::touch, 100), RewriteWindow::kInitialSize);
}

TEST_F(RewriteWindowTest, LargeValuesGoSinglyAndOtherWritesPass) {
  for (const uint32_t size : {4, 1, 1}) EXPECT_EQ(round(TxnVerb::append, 8 << 20), size);
  EXPECT_EQ(round(TxnVerb::put, 100), 100U);
  for (const uint32_t size : {1, 2, 4}) EXPECT_EQ(round(TxnVerb::append, 100), size);
}

}  // namespace
}  // namespace grey::kv
