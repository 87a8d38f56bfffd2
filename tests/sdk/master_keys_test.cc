#include "grey/glue/master_keys.h"

#include <gtest/gtest.h>

#include "grey/testkit/received_keys.h"

namespace grey {
namespace {

class MasterKeys : public ::testing::Test {
 protected:
  // Returns the keys in hexadecimal, or the error without its advice.
  static std::string parse(const std::string& text) {
    testkit::ReceivedKeys keys;
    std::string result = parse_master_keys(text, &keys);
    EXPECT_NE(result.empty(), keys.hex.empty());
    EXPECT_EQ(result.find("e1d2"), std::string::npos);
    for (const std::string& key : keys.hex) result += key;
    return result.substr(0, result.find(';'));
  }

  const std::string key_ = "f0e1d2c3b4a5968778695a4b3c2d1e0fffeeddccbbaa99887766554433221100";
};

TEST_F(MasterKeys, AcceptsWhatEditorsWrite) {
  const std::string second(64, 'A');
  for (const char* gap :
       {"\n", "\r\n", "\r", " \t\n\n  ", " # new\n# old\n", "\n\xEF\xBB\xBF", "\xC2\xA0\n"}) {
    EXPECT_EQ(parse(gap + key_ + gap + second + gap), key_ + std::string(64, 'a'));
  }
  EXPECT_EQ(parse("\xEF\xBB\xBF" + key_), key_);
}

TEST_F(MasterKeys, ErrorsNameTheLine) {
  EXPECT_EQ(parse(key_ + "\r\n\r\n" + key_.substr(1)), "line 3 has a length of 63");
  EXPECT_EQ(parse(key_ + key_), "line 1 has a length of 128");
  EXPECT_EQ(parse("#\n0x" + key_.substr(2)), "line 2 is not hexadecimal");
  EXPECT_EQ(parse(key_.substr(1) + '\0'), "line 1 is not hexadecimal");
  EXPECT_EQ(parse(""), "it contains no key");
  EXPECT_EQ(parse("#" + key_), "it contains no key");
  EXPECT_EQ(parse("\xFF\xFE"), "it is encoded as UTF-16");
}

TEST_F(MasterKeys, EnforcesItsLimits) {
  std::string text;
  for (uint32_t i = 0; i < kMaxMasterKeys; ++i) text += key_ + "\n";
  EXPECT_EQ(parse(text + key_), "line 17 exceeds the limit of 16 keys");
  text.resize(kMaxKeyTextBytes, ' ');
  EXPECT_EQ(parse(text).size(), kMaxMasterKeys * key_.size());
  EXPECT_EQ(parse(text + " "), "it is larger than 64 KiB");
}

}  // namespace
}  // namespace grey
