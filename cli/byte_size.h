// Sizes as users write them: 4096, 512MiB, 1.5TiB, 10GB.
#ifndef GREY_CLI_BYTE_SIZE_H_
#define GREY_CLI_BYTE_SIZE_H_

#include <cstdint>
#include <optional>
#include <string_view>

namespace greyctl {

// In bytes, rounded down. KiB to TiB are powers of 1024, and kB (or KB) to TB powers of 1000. Null
// for a malformed size, for more than three decimals, and from 2^63 bytes.
std::optional<uint64_t> parse_byte_size(std::string_view text);

}  // namespace greyctl

#endif  // GREY_CLI_BYTE_SIZE_H_
