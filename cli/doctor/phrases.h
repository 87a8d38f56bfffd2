// Pieces of text that the findings of several checks share.
#ifndef GREY_CLI_DOCTOR_PHRASES_H_
#define GREY_CLI_DOCTOR_PHRASES_H_

#include <string>
#include <vector>

namespace greyctl::doctor {

inline constexpr char kLogCommand[] = "journalctl -u greyd -n 50 --no-pager";

// `text` as one word of a POSIX shell command. It must already be escaped for display.
std::string shell_word(const std::string& text);

std::string joined(const std::vector<std::string>& parts, const std::string& separator = ", ");

// "1 node", "3 nodes".
std::string counted(size_t count, const std::string& noun);

// These take a number from number_at().
std::string whole_text(double number);
std::string bytes_text(double bytes);
// The two largest units of its magnitude: "3d4h", "250ms".
std::string span_text(double milliseconds);

}  // namespace greyctl::doctor

#endif  // GREY_CLI_DOCTOR_PHRASES_H_
