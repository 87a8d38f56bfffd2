// Conversions between text and the byte views of the backup library.
#ifndef GREY_CLI_CHAIN_BYTE_VIEWS_H_
#define GREY_CLI_CHAIN_BYTE_VIEWS_H_

#include <cstdint>
#include <string_view>

#include "grey/backup/format.h"

namespace greyctl {

inline grey::ByteView to_view(std::string_view text) {
  return {reinterpret_cast<const uint8_t*>(text.data()), text.size()};
}

inline std::string_view to_text(grey::ByteView bytes) {
  return {reinterpret_cast<const char*>(bytes.data), bytes.size};
}

}  // namespace greyctl

#endif  // GREY_CLI_CHAIN_BYTE_VIEWS_H_
