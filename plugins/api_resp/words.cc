#include "words.h"

#include <algorithm>
#include <cassert>
#include <charconv>

#include "grey/common/control_characters.h"

namespace grey::resp {
namespace {

constexpr std::string_view kSpaces = " \t\r\n\v\f";

// Reads a quoted word; `at` stands behind its first quote, and then behind its last. False: it has
// no end.
bool read_quoted(std::string_view line, char quote, size_t* at, std::string* word) {
  while (*at < line.size() && line[*at] != quote) {
    char next = line[(*at)++];
    if (next != '\\' || *at == line.size()) {
      word->push_back(next);
      continue;
    }
    const char escaped = line[*at];
    if (quote == '\'') {
      if (escaped == '\'') ++*at;
      word->push_back(escaped == '\'' ? escaped : next);
      continue;
    }
    ++*at;
    constexpr std::string_view kNames = "nrtba", kBytes = "\n\r\t\b\a";
    const size_t known = kNames.find(escaped);
    next = known != std::string_view::npos ? kBytes[known] : escaped;
    unsigned number = 0;
    const char* digits = line.data() + *at;
    if (escaped == 'x' && line.size() - *at >= 2 &&
        std::from_chars(digits, digits + 2, number, 16).ptr == digits + 2) {
      next = static_cast<char>(number);
      *at += 2;
    }
    word->push_back(next);
  }
  return (*at)++ < line.size();
}

// Reports the ranges of the set behind the '[' at `at`, which then stands behind its ']'. Returns
// whether the set is negated.
template <typename OnRange>
bool read_set(std::string_view pattern, size_t* at, OnRange on_range) {
  const bool negated = *at < pattern.size() && pattern[*at] == '^';
  if (negated) ++*at;
  while (*at < pattern.size() && pattern[*at] != ']') {
    const bool escaped = pattern[*at] == '\\' && *at + 1 < pattern.size();
    if (escaped) ++*at;
    auto first = static_cast<unsigned char>(pattern[(*at)++]);
    auto last = first;
    if (!escaped && *at + 1 < pattern.size() && pattern[*at] == '-') {
      last = static_cast<unsigned char>(pattern[*at + 1]);
      *at += 2;
    }
    on_range(std::min(first, last), std::max(first, last));
  }
  if (*at < pattern.size()) ++*at;
  return negated;
}

bool is_in_set(std::string_view pattern, size_t* at, char byte) {
  const auto code = static_cast<unsigned char>(byte);
  bool found = false;
  const bool negated = read_set(pattern, at, [&](unsigned first, unsigned last) {
    found = found || (code >= first && code <= last);
  });
  return found != negated;
}

// Needs no preparation, but can take the product of both lengths. Nothing if it has given up.
std::optional<bool> match_by_backtracking(std::string_view pattern, std::string_view text,
                                          uint64_t* steps) {
  const uint64_t max_steps = *steps + 2 * (pattern.size() + text.size()) + 1024;
  size_t at = 0, in_text = 0;
  size_t star = std::string_view::npos, from = 0;
  while (in_text < text.size()) {
    if (++*steps > max_steps) return std::nullopt;
    size_t next = at + 1;
    bool fits = at < pattern.size();
    if (fits && pattern[at] == '*') {
      if (next == pattern.size()) return true;
      star = at++;
      from = in_text;
      continue;
    }
    if (fits && pattern[at] == '[') {
      fits = is_in_set(pattern, &next, text[in_text]);
      *steps += next - at;
    } else if (fits && pattern[at] != '?') {
      if (pattern[at] == '\\' && next < pattern.size()) ++next;
      fits = pattern[next - 1] == text[in_text];
    }
    if (fits) {
      at = next;
      ++in_text;
    } else if (star != std::string_view::npos) {
      at = star + 1;
      const bool is_literal = pattern[at] != '?' && pattern[at] != '[' && pattern[at] != '\\';
      if (++from < text.size() && is_literal && text[from] != pattern[at]) {
        const size_t found = std::min(text.find(pattern[at], from), text.size());
        *steps += 4 + (found - from) / 32;
        from = found;
      }
      in_text = from;
    } else {
      return false;
    }
  }
  return pattern.find_first_not_of('*', at) == std::string_view::npos;
}

}  // namespace

std::string lower_case(std::string_view text) {
  std::string lower(text);
  for (char& byte : lower) {
    if (byte >= 'A' && byte <= 'Z') byte = static_cast<char>(byte - 'A' + 'a');
  }
  return lower;
}

std::string printable(std::string_view text) {
  std::string out;
  for (text = text.substr(0, 128); !text.empty();) {
    const size_t control = control_character_length(text);
    out.push_back(control != 0 ? '.' : text.front());
    text.remove_prefix(std::max<size_t>(control, 1));
  }
  return out;
}

std::optional<int64_t> parse_whole(std::string_view text) {
  int64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc() || std::to_string(number) != text) return std::nullopt;
  return number;
}

std::optional<std::vector<std::string>> split_words(std::string_view line) {
  std::vector<std::string> words;
  size_t at = 0;
  while ((at = line.find_first_not_of(kSpaces, at)) != std::string_view::npos) {
    std::string& word = words.emplace_back();
    while (at < line.size() && kSpaces.find(line[at]) == std::string_view::npos) {
      const char next = line[at++];
      if (next != '"' && next != '\'') {
        word.push_back(next);
        continue;
      }
      if (!read_quoted(line, next, &at, &word)) return std::nullopt;
      const bool ends = at == line.size() || kSpaces.find(line[at]) != std::string_view::npos;
      if (!ends) return std::nullopt;
    }
  }
  return words;
}

bool matches(std::string_view pattern, std::string_view text, uint64_t* steps) {
  uint64_t taken = 1;
  std::optional<bool> result = match_by_backtracking(pattern, text, &taken);
  if (!result) {
    result = Glob(pattern).matches(text);
    taken += 16 * pattern.size() + 4 * text.size();
  }
  if (steps) *steps += taken;
  return *result;
}

Glob::Glob(std::string_view pattern) : words_(pattern.size() / 64 + 1), listing_(256 * words_) {
  assert(pattern.size() <= kMostPattern);
  for (size_t at = 0; at < pattern.size();) {
    const size_t word = elements_ / 64;
    const uint64_t bit = uint64_t{1} << elements_ % 64;
    const auto list = [&](unsigned first, unsigned last) {
      for (unsigned byte = first; byte <= last; ++byte) listing_[byte * words_ + word] |= bit;
    };
    const char next = pattern[at++];
    if (next == '*') {
      starred_[word] |= bit;
      continue;
    }
    if (next != '?' && next != '[') {
      const bool escapes = next == '\\' && at < pattern.size();
      const auto byte = static_cast<unsigned char>(escapes ? pattern[at++] : next);
      list(byte, byte);
    } else if (next == '?' || read_set(pattern, &at, list)) {
      negated_[word] |= bit;
    }
    ++elements_;
  }
}

bool Glob::matches(std::string_view text) const {
  const uint64_t end_bit = uint64_t{1} << elements_ % 64;
  const size_t end_word = elements_ / 64;
  Bits reached{1};
  for (const unsigned char byte : text) {
    if ((reached[end_word] & starred_[end_word] & end_bit) != 0) return true;
    uint64_t carry = 0, any = 0;
    for (size_t word = 0; word <= end_word; ++word) {
      const uint64_t accepted = reached[word] & (listing_[byte * words_ + word] ^ negated_[word]);
      reached[word] = accepted << 1 | carry | (reached[word] & starred_[word]);
      carry = accepted >> 63;
      any |= reached[word];
    }
    if (any == 0) return false;
  }
  return (reached[end_word] & end_bit) != 0;
}

std::string literal_prefix(std::string_view pattern) {
  std::string prefix;
  for (size_t at = 0; at < pattern.size(); ++at) {
    if (std::string_view("*?[").find(pattern[at]) != std::string_view::npos) break;
    if (pattern[at] == '\\' && at + 1 < pattern.size()) ++at;
    prefix.push_back(pattern[at]);
  }
  return prefix;
}

bool has_wildcard(std::string_view pattern) {
  for (size_t at = 0; at < pattern.size(); at += pattern[at] == '\\' ? 2U : 1U) {
    if (std::string_view("*?[").find(pattern[at]) != std::string_view::npos) return true;
  }
  return false;
}

std::optional<std::string_view> pattern_after(std::string_view pattern, std::string_view prefix) {
  for (const char byte : prefix) {
    if (pattern.empty()) return std::nullopt;
    if (pattern[0] == '*') break;
    size_t next = 1;
    if (pattern[0] == '[') {
      if (!is_in_set(pattern, &next, byte)) return std::nullopt;
    } else if (pattern[0] != '?') {
      if (pattern[0] == '\\' && next < pattern.size()) ++next;
      if (pattern[next - 1] != byte) return std::nullopt;
    }
    pattern.remove_prefix(next);
  }
  return pattern;
}

}  // namespace grey::resp
