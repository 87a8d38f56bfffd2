#ifndef GREY_KERNEL_DAEMON_DEV_NODE_H_
#define GREY_KERNEL_DAEMON_DEV_NODE_H_

#include <cstdint>
#include <memory>
#include <string>

#include "config/load_config.h"

namespace greyd {

// The settings of `greyd --dev`: a one-node cluster that serves HTTP and Redis on loopback.
class DevNode {
 public:
  // With an empty `data_dir`, creates a temporary directory that the destructor deletes.
  // `port_offset` is added to every default port. Returns null and sets `error` on failure.
  static std::unique_ptr<DevNode> create(const std::string& data_dir, uint16_t port_offset,
                                         std::string* error);
  ~DevNode();
  DevNode(const DevNode&) = delete;
  DevNode& operator=(const DevNode&) = delete;

  ConfigResult config(ConfigOptions options) const;
  // The addresses, the data directory and commands to try.
  std::string banner() const;

 private:
  DevNode(std::string data_dir, bool temporary, uint16_t port_offset);
  std::string port(int default_port) const;
  std::string address(int default_port) const;

  const std::string data_dir_;
  const bool temporary_;
  const uint16_t port_offset_;
  const bool serves_etcd_;  // a developer's machine often runs etcd itself
};

}  // namespace greyd

#endif  // GREY_KERNEL_DAEMON_DEV_NODE_H_
