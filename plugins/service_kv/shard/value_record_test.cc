#include "shard/value_record.h"

#include <gtest/gtest.h>

#include "grey/glue/bytes.h"
#include "testing/mutate.h"

namespace grey::kv {
namespace {

std::vector<uint8_t> sample() {
  std::vector<uint8_t> bytes(kValueHeaderBytes + 5);
  encode_value_record({77, 88, view_of("value")}, bytes.data());
  return bytes;
}

TEST(ValueRecord, ComesBackAsItWas) {
  const std::vector<uint8_t> bytes = sample();
  ValueRecord out;
  ASSERT_TRUE(decode_value_record({bytes.data(), bytes.size()}, &out).ok());
  EXPECT_EQ(out.revision, 77u);
  EXPECT_EQ(out.expires_ms, 88u);
  EXPECT_EQ(text_of(out.value), "value");
}

TEST(ValueRecord, OneOfANewerVersionIsIncompatible) {
  std::vector<uint8_t> bytes = sample();
  bytes[0] = kValueRecordVersion + 1;
  ValueRecord out;
  EXPECT_EQ(decode_value_record({bytes.data(), bytes.size()}, &out).code, StatusCode::incompatible);
}

TEST(ValueRecord, OnlyALeaseNeedsVersionTwo) {
  EXPECT_EQ(sample()[0], 1);
  const ValueRecord record{77, 0, view_of("value"), make_lease_id(1, 2, 3, 4)};
  std::vector<uint8_t> bytes(record.encoded_bytes());
  encode_value_record(record, bytes.data());
  EXPECT_EQ(bytes[0], 2);
  ValueRecord out;
  ASSERT_TRUE(decode_value_record({bytes.data(), bytes.size()}, &out).ok());
  EXPECT_EQ(out.lease, record.lease);
  EXPECT_EQ(text_of(out.value), "value");
  EXPECT_EQ(decode_value_record({bytes.data(), kMaxValueHeaderBytes - 1}, &out).code,
            StatusCode::corruption);
}

TEST(ValueRecord, NoBytesCrashTheDecoder) {
  for_each_mutation(sample(), [](ByteView bytes) {
    ValueRecord out;
    const Status status = decode_value_record(bytes, &out);
    EXPECT_EQ(bytes.size < kValueHeaderBytes, status.code == StatusCode::corruption);
  });
}

}  // namespace
}  // namespace grey::kv
