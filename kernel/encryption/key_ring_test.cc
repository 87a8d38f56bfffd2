#include "encryption/key_ring.h"

#include <gtest/gtest.h>

#include "grey/glue/crc32c.h"
#include "grey/glue/wire.h"

namespace greyd {
namespace {

class KeyRingTest : public ::testing::Test {
 protected:
  KeyRingTest() {
    ring_.add_random_key();
    ring_.add_random_key();
    bytes_ = encode_key_ring(ring_, master_);
  }

  RingState decode(const std::string& bytes) {
    return decode_key_ring(bytes, {&master_, 1}, &decoded_);
  }

  static std::string with_new_checksum(std::string bytes) {
    bytes.resize(bytes.size() - 4);
    grey::WireWriter<>(&bytes).number<uint32_t>(grey::crc32c(grey::view_of(bytes)));
    return bytes;
  }

  SecretKey master_;
  KeyRing ring_;
  KeyRing decoded_;
  std::string bytes_;
};

TEST_F(KeyRingTest, OnlyTheMasterKeyRevealsTheDataKeys) {
  EXPECT_EQ(bytes_.find(grey::text_of(ring_.keys[1].view())), std::string::npos);
  EXPECT_NE(bytes_, encode_key_ring(ring_, master_));
  ASSERT_EQ(decode(bytes_), RingState::open);
  EXPECT_EQ(decoded_.ids, ring_.ids);
  EXPECT_EQ(decoded_.keys[1].bytes, ring_.keys[1].bytes);
  master_.bytes[31] = 1;
  EXPECT_EQ(decode(bytes_), RingState::locked);
  EXPECT_TRUE(decoded_.keys.empty());
}

TEST_F(KeyRingTest, CorruptionNeverLooksLikeAWrongKeyAndEveryByteIsAuthenticated) {
  for (size_t at = 0; at < bytes_.size(); ++at) {
    std::string changed = bytes_;
    ++changed[at];
    EXPECT_EQ(decode(changed), RingState::corrupt) << at;
    EXPECT_EQ(decode(bytes_.substr(0, at)), RingState::corrupt) << at;
    if (at + 4 >= bytes_.size()) continue;
    EXPECT_NE(decode(with_new_checksum(changed)), RingState::open) << at;
  }
}

TEST_F(KeyRingTest, RecognizesANewerVersion) {
  bytes_[8] = 3;
  EXPECT_EQ(decode(with_new_checksum(bytes_)), RingState::newer);
}

TEST_F(KeyRingTest, OnlyARingThatHasLostAKeyNeedsVersion2) {
  EXPECT_EQ(bytes_[8], 1);
  const KeyRing before = ring_;
  ring_.remove_keys(before.ids);
  bytes_ = encode_key_ring(ring_, master_);
  EXPECT_EQ(bytes_[8], 2);
  ASSERT_EQ(decode(bytes_), RingState::open);
  EXPECT_EQ(decoded_.generation, 3U);
  EXPECT_EQ(decoded_.origin, before.ids[0]);
  EXPECT_EQ(decoded_.ids, std::vector<uint64_t>{before.ids[1]});
  EXPECT_EQ(decoded_.added_in, std::vector<uint64_t>{2});
  EXPECT_EQ(decoded_.keys[0].bytes, before.keys[1].bytes);
  for (size_t at = 0; at + 4 < bytes_.size(); ++at) {
    std::string changed = bytes_;
    ++changed[at];
    EXPECT_NE(decode(with_new_checksum(changed)), RingState::open) << at;
  }
}

TEST_F(KeyRingTest, RecognizesItsAncestorsWithoutACommonKey) {
  const KeyRing ancestor = ring_;
  KeyRing clone = ring_;
  clone.add_random_key();
  ring_.add_random_key();
  EXPECT_FALSE(ring_.extends(clone));
  ring_.remove_keys(ancestor.ids);
  EXPECT_TRUE(ring_.extends(ancestor));
  EXPECT_FALSE(ancestor.extends(ring_));
  EXPECT_FALSE(ring_.extends(clone));
  KeyRing foreign;
  foreign.add_random_key();
  EXPECT_FALSE(ring_.extends(foreign));
  KeyRing pruned_clone = ancestor;
  pruned_clone.remove_keys({});
  pruned_clone.remove_keys({});
  EXPECT_FALSE(pruned_clone.extends(clone));
}

// Built from docs/formats/encryption.md by another implementation.
TEST_F(KeyRingTest, ReadsVersion1) {
  const std::string hex =
      "4752455952494e470100000001000000d2040000000000000700000000000000fc444cc726c6eeb5"
      "01010101010101010101010101010101020202020202020202020202993d79db60407825b5e4164b"
      "a41a58899f49485e0a8171b267a1563497d6f7825810c46d976e8020f60584603ac1b60404aab9d3";
  std::string bytes;
  for (size_t at = 0; at < hex.size(); at += 2) {
    bytes += static_cast<char>(std::stoi(hex.substr(at, 2), nullptr, 16));
  }
  ASSERT_EQ(decode(bytes), RingState::open);
  EXPECT_EQ(fingerprint_text(decoded_.master_fingerprint), "fc444cc726c6eeb5");
  EXPECT_EQ(decoded_.rotated_at_ms, 1234U);
  EXPECT_EQ(decoded_.ids, std::vector<uint64_t>{7});
  EXPECT_EQ(grey::string_of(decoded_.keys[0].view()), std::string(32, 'k'));
}

}  // namespace

}  // namespace greyd
