// Small things about texts that several files need.
#ifndef GREY_PLUGINS_API_RESP_WORDS_H_
#define GREY_PLUGINS_API_RESP_WORDS_H_

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace grey::resp {

// Of ASCII letters.
std::string lower_case(std::string_view text);

// For messages: at most 128 bytes, without control characters.
std::string printable(std::string_view text);

// A whole number as Redis takes it: without spaces, plus or leading zeros.
std::optional<int64_t> parse_whole(std::string_view text);

// Splits a line as a shell would: "..." with \n, \r, \t, \b, \a, \xHH and \" in it, '...' with \'.
// Nothing when a quote is not closed, or something stands right behind it.
std::optional<std::vector<std::string>> split_words(std::string_view line);

// Of what clients may give.
inline constexpr size_t kMostPattern = 256;

// Whether the text is like the pattern: * any bytes, ? any one, [a-z] and [^a-z] one of these or
// none of them, \ takes the next one as it is.
// The time is linear in their lengths. It is added to `steps`, in units of a few instructions.
bool matches(std::string_view pattern, std::string_view text, uint64_t* steps = nullptr);

// A compiled pattern, for matching many texts. It tracks all partial matches at once, as bits:
// bit N is set if the text so far can end after N elements of the pattern, not counting stars.
class Glob {
 public:
  // At most kMostPattern bytes.
  explicit Glob(std::string_view pattern);
  bool matches(std::string_view text) const;

 private:
  using Bits = std::array<uint64_t, kMostPattern / 64 + 1>;

  const size_t words_;  // of Bits that are in use
  size_t elements_ = 0;
  std::vector<uint64_t> listing_;  // by byte, then word: the elements that name the byte
  Bits negated_{};                 // the elements that accept the bytes which they do not name
  Bits starred_{};                 // the positions at which a star accepts any byte
};

// What every text that is like the pattern begins with.
std::string literal_prefix(std::string_view pattern);

// Whether the pattern has a `*`, `?` or `[` that is not escaped.
bool has_wildcard(std::string_view pattern);

// The part of the pattern that is left after it has matched `prefix`; a `*` absorbs the rest of the
// prefix and stays. Nothing if no text with that prefix can match.
std::optional<std::string_view> pattern_after(std::string_view pattern, std::string_view prefix);

}  // namespace grey::resp

#endif  // GREY_PLUGINS_API_RESP_WORDS_H_
