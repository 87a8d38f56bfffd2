#include "request/operation_kind.h"

#include <gtest/gtest.h>

#include "layout/placement.h"
#include "layout/shard_map.h"
#include "layout/slots.h"
#include "request/operation.h"

namespace grey::kv {
namespace {

TEST(OperationKinds, EveryKindRejectsAMalformedPayload) {
  for (const OperationTraits& traits : kOperationKinds) {
    Operation operation(traits.kind);
    operation.group = 1;
    operation.payload = Buffer::copy_of(view_of("?"));
    EXPECT_FALSE(traits.validate(&operation, ShardMap(1))) << static_cast<int>(traits.kind);
  }
}

TEST(OperationKinds, AForwardedPutIsValidOnlyInTheShardOfItsKey) {
  Operation put(OperationKind::put);
  put.payload = encode_command({.key = view_of("key"), .value = view_of("value")});
  for (uint32_t shard = 0; shard < 8; ++shard) {
    put.group = group_of_shard(shard);
    EXPECT_EQ(traits_of(put.kind).validate(&put, ShardMap(8)),
              shard == shard_of(view_of("key"), 8));
  }
  EXPECT_EQ(text_of(put.key), "key");
}

}  // namespace
}  // namespace grey::kv
