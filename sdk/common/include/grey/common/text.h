// Text utilities shared by the kernel, the plugins and greyctl. Pure functions.
#ifndef GREY_COMMON_TEXT_H_
#define GREY_COMMON_TEXT_H_

#include <cstddef>
#include <string>
#include <string_view>

namespace grey {

// The length of the UTF-8 sequence at the start of `text`. 0 if the text is empty or the sequence
// is truncated, overlong, a surrogate or above U+10FFFF.
size_t utf8_sequence_length(std::string_view text);
bool is_utf8(std::string_view bytes);
// Replaces each byte that is not part of a valid sequence with U+FFFD.
std::string to_utf8(std::string text);

// Appends the inside of a JSON string, with invalid bytes replaced as by to_utf8(). For code that
// does not link Boost.JSON, which greyd itself does not.
void append_json_escaped(std::string& out, std::string_view text);
// The same, in quotes.
std::string json_string(std::string_view text);

// The number of insertions, deletions, substitutions and adjacent swaps between two words.
size_t edit_distance(std::string_view a, std::string_view b);

}  // namespace grey

#endif  // GREY_COMMON_TEXT_H_
