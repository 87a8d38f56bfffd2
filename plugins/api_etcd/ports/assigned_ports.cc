#include "ports/assigned_ports.h"

#include <span>
#include <utility>

#include "endpoint.h"

namespace grey::etcd {

namespace {

constexpr uint64_t kPortRetryNs = 1'000'000'000;
constexpr uint64_t kClosedPortDrainNs = 5'000'000'000;

}  // namespace

AssignedPorts::AssignedPorts(Host* host, KvKeyspacePorts* service, KeyspaceAddresses configured,
                             MakeServer make_server, Changed changed)
    : host_(host),
      loop_(host->loop(0)),
      service_(service),
      configured_(std::move(configured)),
      make_server_(std::move(make_server)),
      changed_(std::move(changed)),
      listen_host_(host, configured_.at(kDefaultKeyspace), [this] { run_soon(); }),
      timer_(Ref<Timer>::adopt(loop_->make_timer(this))) {
  service_->set_observer(this);
}

std::vector<Server*> AssignedPorts::freeze() {
  service_->set_observer(nullptr);
  timer_ = {};
  std::vector<Server*> servers;
  servers.reserve(ports_.size() + closing_.size());
  for (const auto& [keyspace, port] : ports_) servers.push_back(port.server.get());
  for (const Closing& each : closing_) servers.push_back(each.server.get());
  return servers;
}

void AssignedPorts::ports_changed(const KvKeyspacePort* ports, uint32_t count) noexcept {
  wanted_.clear();
  for (const KvKeyspacePort& each : std::span(ports, count)) {
    const auto own = configured_.find(each.keyspace);
    if (own != configured_.end() && own->second.ends_with(':' + std::to_string(each.port)))
      continue;
    wanted_.emplace(each.keyspace, each.port);
  }
  run_soon();
}

void AssignedPorts::run_soon() {
  if (timer_) timer_->arm(loop_->now_ns());
}

void AssignedPorts::run() noexcept {
  // First, because another keyspace may take over a port.
  close_unwanted();
  bool has_work = !closing_.empty();
  for (const auto& [keyspace, number] : wanted_) {
    Port& port = ports_[keyspace];
    if (!port.server) port = {number, make_server_(keyspace, listen_host_.address_of(number))};
    if (port.error != "" && listen_host_.prepare()) open(keyspace, &port);
    has_work = has_work || port.error != "";
  }
  stop_closing();
  report();
  if (has_work) timer_->arm(loop_->now_ns() + kPortRetryNs);
}

void AssignedPorts::close_unwanted() {
  for (auto entry = ports_.begin(); entry != ports_.end();) {
    auto& [keyspace, port] = *entry;
    const auto wanted = wanted_.find(keyspace);
    if (wanted != wanted_.end() && wanted->second == port.number) {
      ++entry;
      continue;
    }
    log_line(host_, LogLevel::info, "no longer serving the keyspace ", keyspace, " on ",
             listen_host_.address_of(port.number));
    port.server->drain(nullptr);
    closing_.push_back({std::move(port.server), loop_->now_ns() + kClosedPortDrainNs});
    entry = ports_.erase(entry);
  }
}

void AssignedPorts::open(const std::string& keyspace, Port* port) {
  const std::string error = listen_host_.listen(port->server.get(), port->number);
  if (std::exchange(port->error, error) == error) return;
  if (error.empty()) {
    return log_line(host_, LogLevel::info, "serving the keyspace ", keyspace, " on ",
                    listen_host_.address_of(port->number));
  }
  log_line(host_, LogLevel::warning, "cannot serve the keyspace ", keyspace, ": ", error,
           "; retrying every second");
}

void AssignedPorts::stop_closing() {
  for (auto each = closing_.begin(); each != closing_.end(); ++each) {
    if (loop_->now_ns() < each->stop_ns) continue;
    each->stop_ns = UINT64_MAX;
    each->server->stop(completion([this, each](Status) {
      if (timer_) closing_.erase(each);
    }));
  }
}

void AssignedPorts::report() {
  KeyspaceAddresses served = configured_;
  std::vector<KvKeyspaceListener> listeners;
  listeners.reserve(configured_.size() + ports_.size());
  for (const auto& [keyspace, address] : configured_) {
    listeners.push_back({keyspace.c_str(), address.c_str(), "", 1, 0});
  }
  std::list<std::string> addresses;
  for (const auto& [keyspace, port] : ports_) {
    if (!port.error) continue;
    const std::string& address = addresses.emplace_back(listen_host_.address_of(port.number));
    listeners.push_back({keyspace.c_str(), address.c_str(), port.error->c_str(), 0, 0});
    if (port.error->empty()) served.emplace(keyspace, address);
  }
  changed_(served);
  service_->report(listeners.data(), static_cast<uint32_t>(listeners.size()));
}

}  // namespace grey::etcd
