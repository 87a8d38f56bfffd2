#include "node_config.h"

#include <yaml-cpp/yaml.h>

#include <initializer_list>
#include <utility>

namespace greyctl {
namespace {

// Replaces ${NAME} by the variable's value; empty when one is not set.
std::string expand(std::string text, const EnvironmentLookup& environment) {
  size_t from = 0;
  while (true) {
    const size_t start = text.find("${", from);
    if (start == std::string::npos) return text;
    const size_t end = text.find('}', start);
    if (end == std::string::npos) return "";
    const char* value = environment(text.substr(start + 2, end - start - 2).c_str());
    if (value == nullptr) return "";
    const std::string replacement = value;
    text.replace(start, end + 1 - start, replacement);
    from = start + replacement.size();
  }
}

// The text at the end of a path of keys, empty when any of them is missing or of another kind.
std::string scalar_at(const YAML::Node& root, std::initializer_list<const char*> path) {
  YAML::Node node = root;
  for (const char* key : path) {
    if (!node.IsMap()) return "";
    const YAML::Node child = std::as_const(node)[key];
    if (!child) return "";
    node.reset(child);
  }
  return node.IsScalar() ? node.Scalar() : "";
}

}  // namespace

std::string config_path(const EnvironmentLookup& environment) {
  const char* variable = environment("GREY_CONFIG");
  return variable == nullptr || *variable == '\0' ? kDefaultConfigFile : variable;
}

std::optional<NodeConfig> read_node_config(const std::string& path,
                                           const EnvironmentLookup& environment) {
  try {
    const YAML::Node root = YAML::LoadFile(path);
    const auto tls = [&](const char* key) {
      return expand(scalar_at(root, {"security", "tls", key}), environment);
    };
    const std::string enabled = tls("enabled");
    std::string data_dir = scalar_at(root, {"node", "data_dir"});
    if (data_dir.empty()) data_dir = kDefaultDataDir;
    return NodeConfig{.api_addr = expand(scalar_at(root, {"network", "api_addr"}), environment),
                      .tls = enabled == "true" || enabled == "True" || enabled == "TRUE",
                      .cert_file = tls("cert_file"),
                      .key_file = tls("key_file"),
                      .ca_file = tls("ca_file"),
                      .crl_file = tls("crl_file"),
                      .data_dir = expand(data_dir, environment)};
  } catch (const YAML::Exception&) {
    return std::nullopt;
  }
}

}  // namespace greyctl
