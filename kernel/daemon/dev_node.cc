#include "daemon/dev_node.h"

#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <map>
#include <sstream>
#include <utility>

namespace greyd {
namespace {

constexpr int kDevHttpPort = 8080;
constexpr int kDevRaftPort = 9080;
constexpr int kDevGossipPort = 7946;
constexpr int kDevMetricsPort = 10080;
constexpr int kDevRedisPort = 6379;
constexpr int kDevEtcdPort = 2379;

// The shard count stays at its default, so a cross-shard transaction fails here as it would in
// production. Variables are expanded after parsing, so the path needs no YAML escaping.
constexpr char kDevConfig[] = R"(
node:
  id: dev
  data_dir: "${DATA_DIR}"
network:
  api_addr: ${HTTP}
  raft_addr: ${RAFT}
  gossip_addr: ${GOSSIP}
  metrics_addr: ${METRICS}
  advertise_host: 127.0.0.1
log:
  level: warning
plugins:
  options:
    resp:
      address: ${REDIS}
)";
constexpr char kDevApis[] = "  api: [http, resp]\n";
constexpr char kDevApisWithEtcd[] =
    "    etcd:\n      address: ${ETCD}\n  api: [http, resp, etcd]\n";

bool is_loopback_port_free(int port) {
  const int socket = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (socket < 0) return false;
  const int reuse = 1;  // as the listener does
  ::setsockopt(socket, SOL_SOCKET, SO_REUSEADDR, &reuse, sizeof(reuse));
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(static_cast<uint16_t>(port));
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  const bool is_free = ::bind(socket, reinterpret_cast<sockaddr*>(&address), sizeof(address)) == 0;
  ::close(socket);
  return is_free;
}

// Why `path` cannot become the data directory, or "".
std::string unusable_because(const std::string& path) {
  std::error_code ignored;
  std::filesystem::path existing = std::filesystem::absolute(path, ignored);
  while (existing.has_relative_path() && !std::filesystem::exists(existing, ignored)) {
    existing = existing.parent_path();
  }
  if (!std::filesystem::is_directory(existing, ignored)) {
    return existing.string() + " is not a directory";
  }
  if (::access(existing.c_str(), W_OK | X_OK) == 0) return {};
  return "cannot write to " + existing.string() + ": " + std::strerror(errno);
}

}  // namespace

std::unique_ptr<DevNode> DevNode::create(const std::string& data_dir, uint16_t port_offset,
                                         std::string* error) {
  std::string path = data_dir;
  if (data_dir.empty()) {
    const char* tmpdir = std::getenv("TMPDIR");
    const std::string parent = tmpdir && *tmpdir ? tmpdir : "/tmp";
    path = parent + "/greyd-dev-XXXXXX";
    if (!::mkdtemp(path.data())) {
      *error = "cannot create a directory in " + parent + ": " + std::strerror(errno) +
               "; set TMPDIR or pass --data-dir";
      return nullptr;
    }
  } else if (const std::string why = unusable_because(path); !why.empty()) {
    *error = "--data-dir: " + why;
    return nullptr;
  }
  return std::unique_ptr<DevNode>(new DevNode(std::move(path), data_dir.empty(), port_offset));
}

DevNode::DevNode(std::string data_dir, bool temporary, uint16_t port_offset)
    : data_dir_(std::move(data_dir)),
      temporary_(temporary),
      port_offset_(port_offset),
      serves_etcd_(is_loopback_port_free(kDevEtcdPort + port_offset)) {}

DevNode::~DevNode() {
  if (!temporary_) return;
  std::error_code error;
  std::filesystem::remove_all(data_dir_, error);
  if (!error) return;
  std::fprintf(stderr, "greyd: cannot delete %s: %s\n", data_dir_.c_str(), error.message().c_str());
}

ConfigResult DevNode::config(ConfigOptions options) const {
  const std::map<std::string, std::string> variables = {{"DATA_DIR", data_dir_},
                                                        {"HTTP", address(kDevHttpPort)},
                                                        {"RAFT", address(kDevRaftPort)},
                                                        {"GOSSIP", address(kDevGossipPort)},
                                                        {"METRICS", address(kDevMetricsPort)},
                                                        {"REDIS", address(kDevRedisPort)},
                                                        {"ETCD", address(kDevEtcdPort)}};
  options.environment = [&variables](const std::string& name) { return variables.at(name); };
  const std::string text = std::string(kDevConfig) + (serves_etcd_ ? kDevApisWithEtcd : kDevApis);
  ConfigResult result = parse_config(text, "--dev", options);
  if (result.config) {
    // Errors must not cite lines of a text that the user cannot see.
    for (auto& [key, mark] : result.config->source.given) mark = {};
  }
  return result;
}

std::string DevNode::banner() const {
  const std::string http = "http://" + address(kDevHttpPort);
  std::ostringstream text;
  text << "Grey is running in development mode: one node, no replication, no authentication.\n\n"
       << "  HTTP     " << http << "\n"
       << "  Console  " << http << "/ui/\n"
       << "  Redis    " << address(kDevRedisPort) << "\n"
       << "  etcd     "
       << (serves_etcd_ ? address(kDevEtcdPort)
                        : "off, because port " + port(kDevEtcdPort) + " is in use")
       << "\n"
       << "  Metrics  http://" << address(kDevMetricsPort) << "/metrics\n"
       << "  Data     " << data_dir_
       << (temporary_ ? " (deleted on shutdown; use --data-dir to keep data)" : "") << "\n\n"
       << "Try in another terminal:\n"
       << "  curl -X PUT -d blue " << http << "/v1/kv/colour\n"
       << "  curl " << http << "/v1/kv/colour\n"
       << "  redis-cli -p " << port(kDevRedisPort) << " get colour\n"
       << "  greyctl --endpoint " << http << " cluster status\n\n"
       << "Press Ctrl-C to stop.\n";
  return text.str();
}

std::string DevNode::port(int default_port) const {
  return std::to_string(default_port + port_offset_);
}

std::string DevNode::address(int default_port) const {
  return "127.0.0.1:" + port(default_port);
}

}  // namespace greyd
