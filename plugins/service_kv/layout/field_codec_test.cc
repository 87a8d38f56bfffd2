#include "layout/field_codec.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "layout/checksummed.h"

namespace grey::kv {
namespace {

using namespace std::string_literals;

constexpr auto kTwoShortsFields = [](auto& codec, Is<std::vector<uint16_t>> auto& numbers) {
  codec.list(numbers, kPlainFields, 2);
};

TEST(FieldCodecTest, AListIsRefusedAboveItsLimit) {
  std::vector<uint16_t> numbers = {9};
  EXPECT_TRUE(decode_fields(view_of("\2\0\0\0\1\0\2\0"s), kTwoShortsFields, &numbers));
  EXPECT_THAT(numbers, ::testing::ElementsAre(1, 2));
  const std::string three = encode_fields(kTwoShortsFields, std::vector<uint16_t>{1, 2, 3});
  EXPECT_FALSE(decode_fields(view_of(three), kTwoShortsFields, &numbers));
}

TEST(FieldCodecTest, AFalseCountTakesNoMemory) {
  std::vector<uint64_t> numbers;
  FieldDecoder decoder(view_of("\xff\xff\xff\xff"));
  decoder.list(numbers);
  EXPECT_FALSE(decoder.ok());
  EXPECT_EQ(numbers.capacity(), 0U);
}

TEST(FieldCodecTest, AListToTheEndKeepsTheItemsBeforeAnError) {
  const std::string bytes = "\1\0\2\0\3"s;
  std::vector<uint16_t> numbers;
  FieldDecoder truncated(view_of(bytes));
  truncated.list_to_end(numbers, kPlainFields);
  EXPECT_FALSE(truncated.ok());
  EXPECT_THAT(numbers, ::testing::ElementsAre(1, 2));

  FieldDecoder limited(view_of(std::string_view(bytes).substr(0, 4)));
  limited.list_to_end(numbers, kPlainFields, 1);
  EXPECT_FALSE(limited.ok());
  EXPECT_THAT(numbers, ::testing::ElementsAre(1));
}

TEST(FieldCodecTest, AFailedRequirementEmptiesTheLaterFields) {
  FieldDecoder decoder(view_of("\3\7"));
  MessageType type = MessageType::genesis_offer;
  uint8_t later = 1;
  decoder.enumerator(type, MessageType::genesis_offer);
  decoder(later);
  EXPECT_FALSE(decoder.ok());
  EXPECT_EQ(later, 0);
}

TEST(FieldCodecTest, BytesAfterTheLastFieldAreRefused) {
  uint8_t number = 0;
  EXPECT_TRUE(decode_fields(view_of("\1"), kPlainFields, &number));
  EXPECT_FALSE(decode_fields(view_of("\1\1"), kPlainFields, &number));
}

TEST(ChecksummedTest, EveryChangedByteIsDetected) {
  const std::string record = with_checksum("body"s);
  EXPECT_EQ(text_of(without_checksum(view_of(record)).value()), "body");
  for (size_t i = 0; i < record.size(); ++i) {
    std::string changed = record;
    ++changed[i];
    EXPECT_FALSE(without_checksum(view_of(changed))) << i;
    EXPECT_FALSE(without_checksum(view_of(record.substr(0, i)))) << i;
  }
}

}  // namespace
}  // namespace grey::kv
