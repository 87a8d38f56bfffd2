// Reads UTF-16 text, which Windows PowerShell writes, as UTF-8.
#ifndef GREY_CLI_IMPORT_UTF16_H_
#define GREY_CLI_IMPORT_UTF16_H_

#include <string>

#include "import/record.h"

namespace greyctl {

// Converts the input if it starts with a UTF-16 byte order mark or an ASCII character in UTF-16,
// and otherwise passes it on. An unpaired surrogate or a trailing odd byte becomes 0xFF, which is
// invalid in UTF-8, so that the parser rejects its line.
ByteSource decode_if_utf16(ByteSource source);
std::string decode_if_utf16(std::string text);

}  // namespace greyctl

#endif  // GREY_CLI_IMPORT_UTF16_H_
