#include "config/named_addresses.h"

#include <algorithm>
#include <string>
#include <vector>

#include "config/name_rule.h"

namespace greyd {
namespace {

struct NamedAddress {
  std::string name;
  Endpoint endpoint;
  std::string origin;  // for messages
};

bool is_ipv6_host(const std::string& host) {
  return host.find(':') != std::string::npos;
}

// The IPv4 wildcard leaves the IPv6 addresses free.
bool covers_host(const std::string& host, const std::string& other) {
  return same_host(host, other) ||
         (is_wildcard_host(host) && (is_ipv6_host(host) || !is_ipv6_host(other)));
}

std::string conflict_between(const NamedAddress& own, const NamedAddress& earlier) {
  if (own.name == earlier.name) {
    return "the name " + own.name + " is already used by " + earlier.origin;
  }
  const Endpoint& a = own.endpoint;
  const Endpoint& b = earlier.endpoint;
  if (a.port != b.port || !(covers_host(a.host, b.host) || covers_host(b.host, a.host))) return "";
  return "port " + std::to_string(a.port) + " is already used by " + earlier.origin;
}

}  // namespace

std::optional<ConfigError> named_address_conflict(const PluginOption& option,
                                                  const OptionSpec& spec,
                                                  const PluginOptions& options,
                                                  std::span<const OptionSpec> specs) {
  const std::optional<NameRule> rule = parse_name_rule(spec.allowed);
  if (!rule || !option.items) return std::nullopt;
  std::vector<NamedAddress> taken;
  if (const auto first = std::ranges::find(specs, rule->also_option, &OptionSpec::name);
      first != specs.end()) {
    const PluginOption* given = options.find(first->name);
    taken.push_back({rule->also_name,
                     read_endpoint(given ? given->text : first->default_text).endpoint,
                     "plugins.options." + options.plugin + "." + first->name});
  }
  for (const std::string& item : *option.items) {
    const size_t equals = item.find('=');
    const NamedAddress own{item.substr(0, equals), read_endpoint(item.substr(equals + 1)).endpoint,
                           in_quotes(item)};
    for (const NamedAddress& earlier : taken) {
      ConfigError error;
      error.problem = conflict_between(own, earlier);
      if (error.problem.empty()) continue;
      error.kind = ConfigErrorKind::wrong_value;
      error.found = own.origin;
      error.allowed = "each name and each port once";
      return error;
    }
    taken.push_back(own);
  }
  return std::nullopt;
}

}  // namespace greyd
