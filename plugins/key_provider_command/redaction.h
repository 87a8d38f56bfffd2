// Prepares a key command's diagnostics for the log. A script that is traced with `set -x`, for
// example, prints its keys and tokens to standard error.
#ifndef GREY_KEY_COMMAND_REDACTION_H_
#define GREY_KEY_COMMAND_REDACTION_H_

#include <string>
#include <string_view>

namespace grey::key_command {

// The start of `text` as one line of ASCII, without anything that resembles a key in hexadecimal
// or Base64.
std::string redact_keys(std::string_view text);

// The same, but binary data is omitted entirely.
std::string stderr_excerpt(std::string_view text);

}  // namespace grey::key_command

#endif  // GREY_KEY_COMMAND_REDACTION_H_
