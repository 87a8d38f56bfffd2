#ifndef GREY_KERNEL_ENCRYPTION_QUARANTINE_USAGE_H_
#define GREY_KERNEL_ENCRYPTION_QUARANTINE_USAGE_H_

#include <cstdint>
#include <string>

namespace greyd {

// The size of all quarantined files: a repair can copy plaintext there at any time. It is not 0 if
// the quarantine cannot be read. Blocking.
uint64_t quarantine_bytes(const std::string& data_dir);

}  // namespace greyd

#endif  // GREY_KERNEL_ENCRYPTION_QUARANTINE_USAGE_H_
