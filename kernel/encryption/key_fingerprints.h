// Identifies the master keys in a file, so that an operator can verify a saved copy.
#ifndef GREY_KERNEL_ENCRYPTION_KEY_FINGERPRINTS_H_
#define GREY_KERNEL_ENCRYPTION_KEY_FINGERPRINTS_H_

#include <string>
#include <vector>

namespace greyd {

struct KeyFingerprints {
  std::vector<std::string> fingerprints;  // in the order of the file
  std::string error;                      // quotes nothing from the file
};

// `path` may be a pipe, or "-" for standard input. Blocking.
KeyFingerprints read_key_fingerprints(const std::string& path);

}  // namespace greyd

#endif  // GREY_KERNEL_ENCRYPTION_KEY_FINGERPRINTS_H_
