#include "grey/common/text.h"

#include <algorithm>
#include <boost/locale/utf.hpp>
#include <cstdint>
#include <cstring>
#include <vector>

#include "grey/common/control_characters.h"

namespace grey {
namespace {

constexpr std::string_view kReplacementCharacter = "\xEF\xBF\xBD";

bool starts_with_ascii_word(std::string_view bytes) {
  uint64_t word = 0;
  if (bytes.size() < sizeof(word)) return false;
  std::memcpy(&word, bytes.data(), sizeof(word));
  return (word & 0x8080'8080'8080'8080) == 0;
}

void append_json_ascii(std::string& out, char c) {
  constexpr std::string_view kEscaped = "\"\\\n\r\t";
  constexpr std::string_view kLetters = "\"\\nrt";
  constexpr std::string_view kDigits = "0123456789abcdef";
  if (const size_t at = kEscaped.find(c); at != std::string_view::npos) {
    out.append({'\\', kLetters[at]});
  } else if (c < ' ' || c == '\x7f') {
    out.append("\\u00").append({kDigits[c / 16], kDigits[c % 16]});
  } else {
    out.push_back(c);
  }
}

}  // namespace

size_t utf8_sequence_length(std::string_view text) {
  namespace utf = boost::locale::utf;
  const char* next = text.data();
  const utf::code_point point = utf::utf_traits<char>::decode(next, text.data() + text.size());
  if (point == utf::illegal || point == utf::incomplete) return 0;
  return static_cast<size_t>(next - text.data());
}

bool is_utf8(std::string_view bytes) {
  while (!bytes.empty()) {
    const size_t length =
        starts_with_ascii_word(bytes) ? sizeof(uint64_t) : utf8_sequence_length(bytes);
    if (length == 0) return false;
    bytes.remove_prefix(length);
  }
  return true;
}

std::string to_utf8(std::string text) {
  if (is_utf8(text)) return text;
  std::string valid;
  for (std::string_view rest = text; !rest.empty();) {
    const size_t length = utf8_sequence_length(rest);
    valid.append(length != 0 ? rest.substr(0, length) : kReplacementCharacter);
    rest.remove_prefix(std::max<size_t>(length, 1));
  }
  return valid;
}

void append_json_escaped(std::string& out, std::string_view text) {
  while (!text.empty()) {
    const size_t length = utf8_sequence_length(text);
    if (length == 1) {
      append_json_ascii(out, text.front());
    } else if (control_character_length(text) != 0) {
      append_unicode_escape(out, text.substr(0, length));
    } else {
      out.append(length != 0 ? text.substr(0, length) : kReplacementCharacter);
    }
    text.remove_prefix(std::max<size_t>(length, 1));
  }
}

std::string json_string(std::string_view text) {
  std::string out = "\"";
  append_json_escaped(out, text);
  out.push_back('"');
  return out;
}

size_t edit_distance(std::string_view a, std::string_view b) {
  std::vector<size_t> before(b.size() + 1);
  std::vector<size_t> last(b.size() + 1);
  std::vector<size_t> row(b.size() + 1);
  for (size_t j = 0; j <= b.size(); ++j) last[j] = j;
  for (size_t i = 1; i <= a.size(); ++i) {
    row[0] = i;
    for (size_t j = 1; j <= b.size(); ++j) {
      const size_t replaced = last[j - 1] + (a[i - 1] == b[j - 1] ? 0 : 1);
      row[j] = std::min({last[j] + 1, row[j - 1] + 1, replaced});
      if (i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1]) {
        row[j] = std::min(row[j], before[j - 2] + 1);
      }
    }
    before.swap(last);
    last.swap(row);
  }
  return last[b.size()];
}

}  // namespace grey
