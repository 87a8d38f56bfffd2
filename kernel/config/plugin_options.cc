#include "config/plugin_options.h"

#include <algorithm>

#include "config/named_addresses.h"
#include "config/suggestion.h"

namespace greyd {
namespace {

ConfigError unknown_option(const PluginOption& option, std::span<const OptionSpec> specs) {
  ConfigError error;
  error.kind = ConfigErrorKind::unknown_key;
  error.problem = "the plugin has no such option";
  if (option.key.starts_with("\xc2\xa0")) {
    error.problem =
        "this line is indented with a no-break space (U+00A0); YAML needs ordinary spaces";
  }
  std::vector<std::string> names;
  for (const OptionSpec& spec : specs) {
    names.push_back(spec.name);
    error.allowed += (error.allowed.empty() ? "" : ", ") + spec.name;
  }
  if (names.empty()) error.allowed = "none";
  error.suggestion = nearest(option.key, names);
  return error;
}

std::string list_of(const std::vector<std::string>& items) {
  std::string text;
  for (const std::string& item : items) text += (text.empty() ? "" : ", ") + item;
  return "[" + text + "]";
}

// What is wrong with the value of an option, or nothing.
std::optional<ConfigError> value_error(const PluginOption& option, const OptionSpec& spec) {
  ConfigError error;
  error.kind = ConfigErrorKind::wrong_value;
  error.allowed = describe_allowed(spec);
  error.found = in_quotes(option.items ? list_of(*option.items) : option.text);
  if (spec.is_list != option.items.has_value()) {
    error.problem =
        spec.is_list ? "expected a list such as [a, b]" : "expected a single value, not a list";
    return error;
  }
  for (const std::string& text : option.items.value_or(std::vector{option.text})) {
    ValueReading reading = read_value(spec.type, spec.allowed, text);
    if (reading.value) continue;
    error.problem = std::move(reading.problem);
    error.found = in_quotes(text);
    error.suggestion = std::move(reading.suggestion);
    return error;
  }
  return std::nullopt;
}

}  // namespace

std::optional<std::vector<std::string>> split_list(std::string_view text) {
  if (text.size() < 2 || text.front() != '[' || text.back() != ']') return std::nullopt;
  text = text.substr(1, text.size() - 2);
  std::vector<std::string> items;
  while (!text.empty()) {
    const auto comma = text.find(',');
    std::string_view item = text.substr(0, comma);
    while (item.starts_with(' ')) item.remove_prefix(1);
    while (item.ends_with(' ')) item.remove_suffix(1);
    items.emplace_back(item);
    text = comma == std::string_view::npos ? "" : text.substr(comma + 1);
  }
  return items;
}

std::string describe_allowed(const OptionSpec& spec) {
  const std::string one = describe_allowed(spec.type, spec.allowed);
  return spec.is_list ? "a list, each " + one : one;
}

const PluginOption* PluginOptions::find(std::string_view key) const {
  const auto found = std::find_if(values.begin(), values.end(),
                                  [&](const PluginOption& option) { return option.key == key; });
  return found == values.end() ? nullptr : &*found;
}

std::vector<ConfigError> check_plugin_options(const PluginOptions& options,
                                              std::span<const OptionSpec> specs) {
  std::vector<ConfigError> errors;
  const auto report = [&](const PluginOption& option, ConfigError error) {
    error.file = options.file;
    error.mark = option.mark;
    error.key = "plugins.options." + options.plugin + "." + option.key;
    errors.push_back(std::move(error));
  };
  for (const PluginOption& option : options.values) {
    const auto spec = std::find_if(specs.begin(), specs.end(), [&](const OptionSpec& candidate) {
      return candidate.name == option.key;
    });
    if (spec == specs.end()) {
      report(option, unknown_option(option, specs));
      continue;
    }
    std::optional<ConfigError> error = value_error(option, *spec);
    if (!error) error = named_address_conflict(option, *spec, options, specs);
    if (error) report(option, std::move(*error));
  }
  return errors;
}

}  // namespace greyd
