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
constexpr uint32_t kKeyRingVersion = 1;        // the generation is the number of keys
constexpr uint32_t kPrunedKeyRingVersion = 2;  // the generation is explicit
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

// Reads what is between the time and the encrypted record.
bool read_ring_ids(grey::WireReader* reader, bool is_pruned, uint64_t count, KeyRing* ring) {
  ring->generation = is_pruned ? reader->number<uint64_t>() : count;
  if (is_pruned) ring->origin = reader->number<uint64_t>();
  const uint64_t bytes_per_key = (is_pruned ? 2 : 1) * sizeof(uint64_t) + grey::kEncryptionKeyBytes;
  if (count == 0 || reader->remaining() != count * bytes_per_key + grey::cipher::kOverheadBytes) {
    return false;
  }
  uint64_t previous = 0;
  for (uint64_t i = 0; i < count; ++i) {
    ring->ids.push_back(reader->number<uint64_t>());
    const uint64_t added_in = is_pruned ? reader->number<uint64_t>() : i + 1;
    if (added_in <= std::exchange(previous, added_in)) return false;
    ring->added_in.push_back(added_in);
  }
  if (!is_pruned) ring->origin = ring->ids.front();
  return previous <= ring->generation;
}

}  // namespace

bool KeyRing::contains(uint64_t id) const {
  return std::ranges::find(ids, id) != ids.end();
}

bool KeyRing::extends(const KeyRing& earlier) const {
  if (earlier.generation == 0) return true;
  if (earlier.origin != origin || earlier.generation > generation) return false;
  if (earlier.generation == generation) return earlier.ids == ids;
  // Copies of one directory have the same origin, but add different keys.
  for (size_t i = 0; i < ids.size() && added_in[i] <= earlier.generation; ++i) {
    const auto at = static_cast<size_t>(std::ranges::lower_bound(earlier.added_in, added_in[i]) -
                                        earlier.added_in.begin());
    if (at < earlier.ids.size() && earlier.added_in[at] == added_in[i] &&
        earlier.ids[at] != ids[i]) {
      return false;
    }
  }
  return earlier.added_in.back() <= added_in.back();
}

void KeyRing::add_random_key() {
  uint64_t id = 0;
  while (id == 0 || contains(id)) {
    secure_random(reinterpret_cast<uint8_t*>(&id), sizeof(id));
  }
  if (ids.empty()) origin = id;
  ids.push_back(id);
  added_in.push_back(++generation);
  secure_random(keys.emplace_back().bytes.data(), grey::kEncryptionKeyBytes);
}

void KeyRing::remove_keys(std::span<const uint64_t> unused) {
  ++generation;
  for (const uint64_t id : unused) {
    const auto at = std::ranges::find(ids, id) - ids.begin();
    if (at + 1 >= std::ssize(ids)) continue;
    ids.erase(ids.begin() + at);
    added_in.erase(added_in.begin() + at);
    keys.erase(keys.begin() + at);
  }
}

std::string encode_key_ring(const KeyRing& ring, const SecretKey& master) {
  std::string bytes(kRingMagic);
  grey::WireWriter<> writer(&bytes);
  const bool is_pruned = ring.generation != ring.ids.size();
  writer.number(is_pruned ? kPrunedKeyRingVersion : kKeyRingVersion);
  writer.number(static_cast<uint32_t>(ring.ids.size()));
  writer.number(ring.rotated_at_ms);
  if (is_pruned) {
    writer.number(ring.generation);
    writer.number(ring.origin);
  }
  for (size_t i = 0; i < ring.ids.size(); ++i) {
    writer.number(ring.ids[i]);
    if (is_pruned) writer.number(ring.added_in[i]);
  }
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
  if (version > kPrunedKeyRingVersion) return RingState::newer;
  const uint64_t count = reader.number<uint32_t>();
  KeyRing ring;
  ring.rotated_at_ms = reader.number<uint64_t>();
  if (version == 0 || !read_ring_ids(&reader, version == kPrunedKeyRingVersion, count, &ring)) {
    return RingState::corrupt;
  }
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
