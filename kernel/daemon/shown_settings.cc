#include "daemon/shown_settings.h"

#include <algorithm>
#include <array>
#include <string_view>

#include "config/config_keys.h"
#include "daemon/config_values.h"

namespace greyd {
namespace {

constexpr std::array<std::string_view, 11> kSecretWords = {
    "credential", "key",  "pass",   "passphrase", "passwd", "password",
    "pin",        "salt", "secret", "seed",       "token"};

bool has_secret_word(std::string_view name) {
  while (!name.empty()) {
    const std::string_view word = name.substr(0, name.find_first_of("._-"));
    if (std::ranges::count(kSecretWords, word) != 0) return true;
    name.remove_prefix(std::min(name.size(), word.size() + 1));
  }
  return false;
}

bool may_be_secret(const OptionSpec& spec) {
  if (spec.is_public) return false;
  if (spec.type == ValueType::integer) return has_secret_word(spec.name);
  return spec.type != ValueType::boolean && spec.type != ValueType::duration &&
         spec.type != ValueType::size && spec.type != ValueType::choice &&
         spec.type != ValueType::endpoint;
}

// An option's own text is as the operator wrote it, so "1s" would differ from "1000ms".
std::string canonical_text(const ConfigValues& values, std::string_view key) {
  const auto found = values.find(key);
  if (found == values.end()) return "";
  const ConfigValue& value = found->second;
  if (value.duration_ns && *value.duration_ns % 1'000'000 != 0)
    return std::to_string(*value.duration_ns) + "ns";
  if (value.duration_ns) return std::to_string(*value.duration_ns / 1'000'000) + "ms";
  if (value.size_bytes) return std::to_string(*value.size_bytes) + "B";
  if (value.integer) return std::to_string(*value.integer);
  return value.text.value_or("");
}

}  // namespace

ShownSettings shown_settings(const Config& config) {
  const ConfigValues values = values_of(config);
  ShownSettings shown;
  for (const KeySpec& key : config_keys()) {
    if (key.type != ValueType::option_tree)
      shown.emplace(key.name, canonical_text(values, key.name));
  }
  return shown;
}

ShownSettings shown_settings(const std::string& plugin, const std::vector<OptionSpec>& specs,
                             const PluginOptions* given) {
  const ConfigValues values = values_of(specs, given);
  const ConfigValues defaults = values_of(specs, nullptr);
  ShownSettings shown;
  for (const OptionSpec& spec : specs) {
    const std::string text = canonical_text(values, spec.name);
    const bool hidden = may_be_secret(spec) && text != canonical_text(defaults, spec.name);
    shown.emplace("plugins.options." + plugin + "." + spec.name, hidden ? "(hidden)" : text);
  }
  return shown;
}

}  // namespace greyd
