#include "encryption/key_ring.h"

#include <openssl/crypto.h>

#include <algorithm>
#include <utility>

#include "encryption/data_key_set.h"
#include "grey/cipher/record_cipher.h"
#include "grey/glue/crc32c.h"
#include "grey/glue/wire.h"

namespace greyd {
namespace {

constexpr std::string_view kRingMagic = "GREYRING";
constexpr uint32_t kKeyRingVersion = 1;
constexpr char kRingPurpose[] = "grey key ring";

// A RecordCipher whose only key is the master key, with the fingerprint as its id.
class KeyWrapper {
 public:
  explicit KeyWrapper(const SecretKey& master) {
    const uint64_t id = master.fingerprint();
    master_.add(id, master);
    master_.activate(id);
  }

  std::string wrap(const std::vector<SecretKey>& keys, grey::ByteView header) {
    std::string plaintext;
    plaintext.reserve(keys.size() * grey::kEncryptionKeyBytes);  // growth would leave copies
    for (const SecretKey& key : keys) plaintext += grey::text_of(key.view());
    std::string record = cipher_.encrypt(grey::view_of(plaintext), header);
    OPENSSL_cleanse(plaintext.data(), plaintext.size());
    return record;
  }

  bool unwrap(grey::ByteView record, grey::ByteView header, std::vector<SecretKey>* keys) {
    std::string plaintext;
    if (!cipher_.decrypt(record, header, &plaintext).ok()) return false;
    for (size_t at = 0; at < plaintext.size(); at += grey::kEncryptionKeyBytes) {
      keys->emplace_back(grey::view_of(plaintext).data + at);
    }
    OPENSSL_cleanse(plaintext.data(), plaintext.size());
    return true;
  }

 private:
  DataKeySet master_;
  grey::cipher::RecordCipher cipher_{&master_, kRingPurpose};
};

}  // namespace

bool KeyRing::extends(const KeyRing& earlier) const {
  return earlier.generation() <= generation() &&
         std::equal(earlier.ids.begin(), earlier.ids.end(), ids.begin());
}

void KeyRing::add_random_key() {
  uint64_t id = 0;
  while (id == 0 || std::ranges::count(ids, id) != 0) {
    secure_random(reinterpret_cast<uint8_t*>(&id), sizeof(id));
  }
  ids.push_back(id);
  secure_random(keys.emplace_back().bytes.data(), grey::kEncryptionKeyBytes);
}

std::string encode_key_ring(const KeyRing& ring, const SecretKey& master) {
  std::string bytes(kRingMagic);
  grey::WireWriter<> writer(&bytes);
  writer.number(kKeyRingVersion);
  writer.number(static_cast<uint32_t>(ring.generation()));
  writer.number(ring.rotated_at_ms);
  for (const uint64_t id : ring.ids) writer.number(id);
  bytes += KeyWrapper(master).wrap(ring.keys, grey::view_of(bytes));
  writer.number<uint32_t>(grey::crc32c(grey::view_of(bytes)));
  return bytes;
}

RingState decode_key_ring(std::string_view bytes, std::span<const SecretKey> masters,
                          KeyRing* out) {
  if (!bytes.starts_with(kRingMagic)) return RingState::corrupt;
  grey::WireReader whole(grey::view_of(bytes));
  const grey::ByteView body = whole.raw(bytes.size() - sizeof(uint32_t));
  if (whole.number<uint32_t>() != grey::crc32c(body)) return RingState::corrupt;
  grey::WireReader reader(body);
  reader.raw(kRingMagic.size());
  const auto version = reader.number<uint32_t>();
  if (version > kKeyRingVersion) return RingState::newer;
  const uint64_t generation = reader.number<uint32_t>();
  KeyRing ring;
  ring.rotated_at_ms = reader.number<uint64_t>();
  const uint64_t key_bytes = generation * (sizeof(uint64_t) + grey::kEncryptionKeyBytes);
  if (version == 0 || generation == 0 ||
      reader.remaining() != key_bytes + grey::cipher::kOverheadBytes) {
    return RingState::corrupt;
  }
  ring.ids.resize(generation);
  for (uint64_t& id : ring.ids) id = reader.number<uint64_t>();
  const grey::ByteView record = reader.rest();
  const grey::ByteView header{body.data, body.size - record.size};
  ring.master_fingerprint = grey::cipher::key_id_of(record);
  const auto master = std::ranges::find(masters, ring.master_fingerprint, &SecretKey::fingerprint);
  const bool has_master = master != masters.end();
  if (has_master && !KeyWrapper(*master).unwrap(record, header, &ring.keys)) {
    return RingState::corrupt;
  }
  *out = std::move(ring);
  return has_master ? RingState::open : RingState::locked;
}

}  // namespace greyd
