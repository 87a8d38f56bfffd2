#ifndef GREY_KERNEL_ENCRYPTION_QUARANTINE_USAGE_H_
#define GREY_KERNEL_ENCRYPTION_QUARANTINE_USAGE_H_

#include <cstdint>
#include <string>

namespace greyd {

// The size of the quarantined files that were set aside, or last written, before `unix_ms`. It is
// not 0 if the quarantine cannot be read. Blocking.
uint64_t quarantine_bytes_before(const std::string& data_dir, uint64_t unix_ms);

}  // namespace greyd

#endif  // GREY_KERNEL_ENCRYPTION_QUARANTINE_USAGE_H_
