// The names that a NAME=HOST:PORT option accepts, as its descriptor declares them.
#ifndef GREY_KERNEL_CONFIG_NAME_RULE_H_
#define GREY_KERNEL_CONFIG_NAME_RULE_H_

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace greyd {

struct NameRule {
  std::vector<std::string> characters;  // each a single character or a range such as "a-z"
  size_t max_length = 0;
  // An address option that counts as one more entry, and that entry's name. Empty if there is none.
  std::string also_option;
  std::string also_name;

  bool accepts(std::string_view name) const;
  // For example, "1 to 8 digits and '-'".
  std::string describe() const;
};

// Parses OptionDescriptor::allowed. Returns nothing if it is malformed or not NAME=HOST:PORT.
std::optional<NameRule> parse_name_rule(std::string_view allowed);

}  // namespace greyd

#endif  // GREY_KERNEL_CONFIG_NAME_RULE_H_
