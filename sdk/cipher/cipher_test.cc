#include <gtest/gtest.h>

#include <set>

#include "grey/cipher/fake_data_keys.h"
#include "grey/cipher/record_cipher.h"
#include "grey/glue/bytes.h"

namespace grey::cipher {
namespace {

struct Cipher : testing::Test {
  StatusCode decrypt(const std::string& bytes, const char* place = "place") {
    return cipher.decrypt(view_of(bytes), view_of(place), &text).code;
  }

  FakeDataKeys keys;
  RecordCipher cipher{&keys, "test"};
  std::string record = cipher.encrypt(view_of("a secret"), view_of("place"));
  std::string text;
};

TEST(KeyDerivation, MatchesCase3OfRfc5869) {
  const std::string key(22, '\x0b');
  uint8_t out[kEncryptionKeyBytes];
  hkdf_sha256(view_of(key), {}, "", out);
  EXPECT_EQ(string_of({out, 8}), "\x8d\xa4\xe7\x75\xa5\x63\xc1\x8f");
}

TEST_F(Cipher, ReadsRecordsOfOldAndNewKeys) {
  keys.rotate();
  const std::string newer = cipher.encrypt({}, view_of("place"));
  EXPECT_EQ(key_id_of(view_of(newer)), keys.active_key());
  EXPECT_EQ(record.find("secret"), std::string::npos);
  EXPECT_EQ(decrypt(record), StatusCode::ok);
  EXPECT_EQ(text, "a secret");
  EXPECT_EQ(decrypt(newer), StatusCode::ok);
  EXPECT_EQ(text, "");
}

TEST_F(Cipher, DetectsEveryChangedByteAndTruncation) {
  for (size_t at = 0; at < record.size(); ++at) {
    std::string changed = record;
    changed[at] ^= 4;
    EXPECT_EQ(decrypt(changed), at < 8 ? StatusCode::permission_denied : StatusCode::corruption);
    EXPECT_EQ(decrypt(record.substr(0, at)), StatusCode::corruption);
  }
  EXPECT_EQ(decrypt(record), StatusCode::ok);
}

TEST_F(Cipher, BindsARecordToItsPlaceAndPurpose) {
  EXPECT_EQ(decrypt(record, "elsewhere"), StatusCode::corruption);
  EXPECT_EQ(decrypt(RecordCipher(&keys, "other").encrypt({}, view_of("place"))),
            StatusCode::corruption);
}

TEST_F(Cipher, RepeatsNoNonceAndNoSaltOfAnEarlierWriter) {
  std::set<std::string> nonces;
  std::set<std::string> salts;
  for (int i = 0; i < 100; ++i) {
    nonces.insert(cipher.encrypt({}, {}).substr(24, 12));
    salts.insert(RecordCipher(&keys, "test").encrypt({}, {}).substr(8, 16));
  }
  EXPECT_EQ(nonces.size(), 100U);
  EXPECT_EQ(salts.size(), 100U);
}

}  // namespace
}  // namespace grey::cipher
