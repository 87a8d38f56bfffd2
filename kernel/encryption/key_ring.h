// The content of a key ring file; see docs/formats/encryption.md.
#ifndef GREY_KERNEL_ENCRYPTION_KEY_RING_H_
#define GREY_KERNEL_ENCRYPTION_KEY_RING_H_

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "encryption/secret_key.h"

namespace greyd {

inline constexpr size_t kMaxDataKeys = 65'536;
inline constexpr size_t kMaxKeyRingBytes = size_t{4} << 20;

struct KeyRing {
  uint64_t master_fingerprint = 0;
  uint64_t rotated_at_ms = 0;
  uint64_t generation = 0;         // increases with each change
  uint64_t origin = 0;             // the id of the ring's first key, even if that is destroyed
  std::vector<uint64_t> ids;       // oldest first
  std::vector<uint64_t> added_in;  // one generation per id
  std::vector<SecretKey> keys;     // one per id, or none if the ring is locked

  bool contains(uint64_t id) const;
  // Whether this can be `earlier`, or a later generation of it.
  bool extends(const KeyRing& earlier) const;

  // Each of these begins a new generation, and needs an open ring.
  void add_random_key();
  // Never removes the last key. The result is encoded in version 2, which needs feature level 6.
  void remove_keys(std::span<const uint64_t> unused);
};

enum class RingState {
  corrupt,
  newer,   // has a version that this build does not read
  locked,  // is intact, but its master key was not supplied
  open,
};

std::string encode_key_ring(const KeyRing& ring, const SecretKey& master);

// Accepts any bytes. Sets `out` only if the result is `locked` or `open`.
RingState decode_key_ring(std::string_view bytes, std::span<const SecretKey> masters, KeyRing* out);

}  // namespace greyd

#endif  // GREY_KERNEL_ENCRYPTION_KEY_RING_H_
