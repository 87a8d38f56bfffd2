// Small files in the service's directory. Both functions block.
#ifndef GREY_SERVICE_KV_SMALL_FILE_H_
#define GREY_SERVICE_KV_SMALL_FILE_H_

#include <cstdint>
#include <string>
#include <vector>

#include "grey/files.h"

namespace grey::kv {

inline constexpr char kGenesisFolder[] = "service_kv";

// Replaces the file atomically. It is durable when the result is ok.
Status save_small_file(Files* files, const std::string& path, const std::vector<uint8_t>& bytes,
                       uint32_t open_flags = 0);
// `not_found` if there is none.
Status load_small_file(Files* files, const char* path, std::vector<uint8_t>* bytes);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_SMALL_FILE_H_
