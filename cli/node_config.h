// What greyctl takes from the configuration of the node on this machine.
#ifndef GREY_CLI_NODE_CONFIG_H_
#define GREY_CLI_NODE_CONFIG_H_

#include <functional>
#include <optional>
#include <string>

namespace greyctl {

// The value of an environment variable, or null.
using EnvironmentLookup = std::function<const char*(const char* name)>;

inline constexpr char kDefaultConfigFile[] = "/etc/grey/grey.yaml";
inline constexpr char kDefaultDataDir[] = "/var/lib/grey";

// The file that GREY_CONFIG names, else /etc/grey/grey.yaml.
std::string config_path(const EnvironmentLookup& environment);

// Values are empty where the file does not say, or says it by a variable that is not set here: the
// node's environment is not necessarily ours.
struct NodeConfig {
  std::string api_addr;   // network.api_addr
  bool tls = false;       // security.tls.enabled
  std::string cert_file;  // security.tls.cert_file, and so on
  std::string key_file;
  std::string ca_file;
  std::string crl_file;
  std::string data_dir = kDefaultDataDir;  // node.data_dir; the default if the file omits it
};

// Null when the file cannot be read or is no YAML: greyd, not greyctl, is to complain about it.
std::optional<NodeConfig> read_node_config(const std::string& path,
                                           const EnvironmentLookup& environment);

}  // namespace greyctl

#endif  // GREY_CLI_NODE_CONFIG_H_
