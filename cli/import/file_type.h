// Recognizes files by their first bytes.
#ifndef GREY_CLI_IMPORT_FILE_TYPE_H_
#define GREY_CLI_IMPORT_FILE_TYPE_H_

#include <string>
#include <string_view>

#include "import/record.h"

namespace greyctl {

// How much of a file the functions below examine.
inline constexpr size_t kFileHeadBytes = 4096;

// The first `count` bytes, or all if there are fewer. `source` then returns them again.
std::string peek_bytes(ByteSource* source, size_t count);

// Whether it is a Grey backup, which may be truncated.
bool is_backup_head(std::string_view head);

// Throws FileError, with the file's type and what to do, if it is clearly not JSON.
void reject_foreign_file(std::string_view head);

}  // namespace greyctl

#endif  // GREY_CLI_IMPORT_FILE_TYPE_H_
