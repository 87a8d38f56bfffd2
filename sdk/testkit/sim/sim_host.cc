#include "grey/peers.h"
#include "grey/testkit/sim_host.h"

#include <cstring>

#include "grey/encryption.h"
#include "grey/glue/bytes.h"
#include "grey/glue/sized.h"
#include "grey/plugin_list.h"
#include "grey/testkit/sim_process.h"
#include "sim_files.h"
#include "sim_meter.h"
#include "sim_net.h"
#include "sim_secrets.h"

namespace grey::testkit {
const char* SimConfig::text(const char* key) noexcept {
  const auto& values = std::strchr(key, '.') ? process_->settings : options_;
  auto found = values.find(key);
  return found == values.end() ? nullptr : found->second.c_str();
}

SimHost::SimHost(SimProcess* process, std::string plugin, Settings options)
    : process_(process),
      plugin_(std::move(plugin)),
      log_(this),
      config_(process, std::move(options)) {}

Object* SimHost::query(const char* interface_id) noexcept {
  if (std::strcmp(interface_id, DataKeys::kInterfaceId) == 0 ||
      std::strcmp(interface_id, PluginList::kInterfaceId) == 0) {
    Object* given = interface_of(interface_id);
    return given ? given->query(interface_id) : nullptr;
  }
  return process_->secrets()->query(interface_id);
}
uint32_t SimHost::loop_count() noexcept {
  return process_->loop_count();
}
Loop* SimHost::loop(uint32_t index) noexcept {
  return process_->loop(index);
}
Workers* SimHost::workers() noexcept {
  return process_->workers();
}
Clock* SimHost::clock() noexcept {
  return &process_->node()->clock();
}
Random* SimHost::random() noexcept {
  return process_->random();
}
Files* SimHost::files() noexcept {
  return process_->files();
}
Net* SimHost::net() noexcept {
  return process_->net();
}
Peers* SimHost::peers() noexcept {
  return process_->peers;
}
Meter* SimHost::meter() noexcept {
  return process_->meter();
}
MetricsHub* SimHost::metrics_hub() noexcept {
  return process_->meter()->hub();
}

Object* SimHost::interface_of(const char* interface_id) noexcept {
  auto found = process_->interfaces.find(interface_id);
  return found == process_->interfaces.end() ? nullptr : found->second;
}

void SimHost::identity(Identity* out) noexcept {
  Identity identity = process_->node()->identity();
  identity.boot_nonce = process_->boot_nonce();
  fill_struct(out, identity);
}

Status SimHost::join_cluster(const uint8_t cluster_id[16], uint32_t number) noexcept {
  Identity& identity = process_->node()->identity();
  const uint8_t zero[16] = {};
  const bool same = std::memcmp(identity.cluster_id, cluster_id, 16) == 0;
  if (std::memcmp(identity.cluster_id, zero, 16) != 0 && (!same || identity.number != number)) {
    return make_status(StatusCode::failed_precondition, "the node already belongs to a cluster");
  }
  if (process_->doomed()) return make_status(StatusCode::io_error, "power loss");
  std::memcpy(identity.cluster_id, cluster_id, 16);
  identity.number = number;
  if (process_->identity_changed) process_->identity_changed();
  return ok_status();
}

Status SimHost::raise_level(uint32_t level) noexcept {
  Identity& identity = process_->node()->identity();
  if (level > identity.highest_level) return make_status(StatusCode::incompatible);
  if (process_->doomed()) return make_status(StatusCode::io_error, "power loss");
  if (level <= identity.level) return ok_status();
  identity.level = level;
  if (process_->identity_changed) process_->identity_changed();
  return ok_status();
}

void SimHost::request_shutdown(const char* reason) noexcept {
  process_->log(plugin_, LogLevel::error, std::string("requests process exit: ") + reason);
  if (process_->on_shutdown) process_->on_shutdown(plugin_ + ": " + reason);
}

bool SimHost::HostLog::enabled(LogLevel level) noexcept {
  return level >= host_->process_->log_level;
}

void SimHost::HostLog::write(LogLevel level, ByteView message) noexcept {
  if (enabled(level)) host_->process_->log(host_->plugin_, level, text_of(message));
}

}  // namespace grey::testkit
