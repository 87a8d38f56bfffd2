#include "config/name_rule.h"

#include <algorithm>
#include <charconv>

#include "grey/common/option_syntax.h"

namespace greyd {
namespace {

// What NAME=HOST:PORT without parameters has meant since SDK 1.1.
constexpr std::string_view kDefaultNameRule = "chars=a-z 0-9 - _ .; max=63; also=default:address";

// Removes the text up to `separator` from `rest`, and returns it without surrounding spaces.
std::string_view take_field(std::string_view& rest, char separator) {
  std::string_view field = rest.substr(0, rest.find(separator));
  rest.remove_prefix(std::min(rest.size(), field.size() + 1));
  while (field.starts_with(' ')) field.remove_prefix(1);
  while (field.ends_with(' ')) field.remove_suffix(1);
  return field;
}

bool is_character_range(std::string_view text) {
  const bool is_ascii = std::ranges::all_of(text, [](char c) { return c > ' ' && c <= '~'; });
  return is_ascii &&
         (text.size() == 1 || (text.size() == 3 && text[1] == '-' && text[0] < text[2]));
}

// Returns false if the parameter is unknown, repeated or malformed.
bool set_rule_parameter(NameRule& rule, std::string_view key, std::string_view value) {
  if (key == "chars" && rule.characters.empty()) {
    while (!value.empty()) rule.characters.emplace_back(take_field(value, ' '));
    return !rule.characters.empty() && std::ranges::all_of(rule.characters, is_character_range);
  }
  if (key == "max" && rule.max_length == 0) {
    const char* end = value.data() + value.size();
    return std::from_chars(value.data(), end, rule.max_length).ptr == end && rule.max_length != 0;
  }
  if (key == "also" && rule.also_option.empty()) {
    rule.also_name = take_field(value, ':');
    rule.also_option = value;
    return !rule.also_name.empty() && !rule.also_option.empty();
  }
  return false;
}

std::string describe_characters(const std::string& range) {
  if (range == "a-z") return "lower-case letters";
  if (range == "A-Z") return "upper-case letters";
  if (range == "0-9") return "digits";
  return range.size() == 1 ? "'" + range + "'" : range;
}

}  // namespace

bool NameRule::accepts(std::string_view name) const {
  const auto is_allowed = [this](char c) {
    return std::ranges::any_of(characters, [c](const std::string& range) {
      return c >= range.front() && c <= range.back();
    });
  };
  return !name.empty() && name.size() <= max_length && std::ranges::all_of(name, is_allowed);
}

std::string NameRule::describe() const {
  std::string text = "1 to " + std::to_string(max_length) + " ";
  for (size_t i = 0; i < characters.size(); ++i) {
    if (i != 0) text += i + 1 == characters.size() ? " and " : ", ";
    text += describe_characters(characters[i]);
  }
  return text;
}

std::optional<NameRule> parse_name_rule(std::string_view allowed) {
  if (!grey::allows_named_addresses(allowed)) return std::nullopt;
  std::string_view parameters = allowed == grey::kNamedAddressSyntax
                                    ? kDefaultNameRule
                                    : allowed.substr(allowed.find(';') + 1);
  NameRule rule;
  while (!parameters.empty()) {
    std::string_view value = take_field(parameters, ';');
    const std::string_view key = take_field(value, '=');
    if (!set_rule_parameter(rule, key, value)) return std::nullopt;
  }
  if (rule.characters.empty() || rule.max_length == 0) return std::nullopt;
  return rule;
}

}  // namespace greyd
