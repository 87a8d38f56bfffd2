// Reads the two copies of a data directory's key ring, and decides which one counts.
#ifndef GREY_KERNEL_ENCRYPTION_STORED_RING_H_
#define GREY_KERNEL_ENCRYPTION_STORED_RING_H_

#include <span>
#include <string>
#include <vector>

#include "encryption/key_error.h"
#include "encryption/key_ring.h"

namespace greyd {

inline constexpr char kKeyRingName[] = "keyring";
inline constexpr char kKeyRingCopyName[] = "keyring.copy";

struct RingCopy {
  std::string name;
  bool exists = false;
  std::string bytes;
  RingState state = RingState::corrupt;
  KeyRing ring;         // of generation 0 unless the copy is intact
  std::string problem;  // such as "is missing"; empty if the copy is intact and current

  bool intact() const { return ring.generation != 0; }
};

struct StoredRing {
  bool encrypted = false;  // FORMAT says so, or a copy exists
  KeyError error;          // why `newest` of an encrypted directory cannot be used
  RingCopy newest;
  RingCopy other;
};

// Changes nothing, and needs no lock. `data_dir` need not exist. `masters` is empty if no key
// provider is configured. Blocking.
StoredRing read_stored_ring(const std::string& data_dir, std::span<const SecretKey> masters);

}  // namespace greyd

#endif  // GREY_KERNEL_ENCRYPTION_STORED_RING_H_
