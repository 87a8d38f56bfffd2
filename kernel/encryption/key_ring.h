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
  std::vector<uint64_t> ids;    // oldest first
  std::vector<SecretKey> keys;  // one per id, or none if the ring is locked

  // Each change adds one key, and none is ever removed.
  size_t generation() const { return ids.size(); }
  // Whether this is `earlier`, or a later generation of it.
  bool extends(const KeyRing& earlier) const;
  void add_random_key();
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
