#include "versioned/port_board.h"

#include <span>
#include <utility>
#include <vector>

#include "cluster/document_values.h"
#include "grey/common/text.h"
#include "grey/inspection.h"
#include "grey/notices.h"
#include "versioned/listener_survey.h"

namespace grey::kv {
namespace {

// The settings have the options of loaded plugins only. The address of an unknown plugin could be
// one that it connects to.
OtherPorts other_ports_of(Host* host) {
  struct Collector final : SettingVisitor {
    void setting(const char* key, const char* value) noexcept override {
      const std::string_view name = key;
      if (name == "plugins.options.resp.address" ||
          (has_metrics && name == "network.metrics_addr")) {
        ports[key] = port_in(value);
      }
    }
    bool has_metrics = false;
    OtherPorts ports;
  } collector;
  collector.has_metrics = host->config()->count("plugins.metrics") != 0;
  if (const auto inspection = query_interface<HostInspection>(host)) {
    inspection->visit_settings(&collector);
  }
  return collector.ports;
}

}  // namespace

void PortBoard::set_ports(KeyspacePorts ports) {
  if (ports == ports_) return;
  ports_ = std::move(ports);
  notify();
}

void PortBoard::set_observer(KvKeyspacePortObserver* observer) noexcept {
  observer_ = observer;
  notify();
}

void PortBoard::notify() const {
  if (!observer_) return;
  std::vector<KvKeyspacePort> ports;
  ports.reserve(ports_.size());
  for (const auto& [keyspace, port] : ports_) ports.push_back({keyspace.c_str(), port, 0});
  observer_->ports_changed(ports.data(), static_cast<uint32_t>(ports.size()));
}

void PortBoard::report(const KvKeyspaceListener* listeners, uint32_t count) noexcept {
  const auto notices = query_interface<Notices>(host_);
  if (!notices) return;
  std::vector<KeyspaceListener> all;
  std::vector<std::string> failures;
  for (const KvKeyspaceListener& each : std::span(listeners, count)) {
    const KeyspaceListener& added = all.emplace_back(KeyspaceListener{
        each.keyspace, each.address, to_utf8(each.error), each.is_configured != 0});
    if (!added.error.empty()) failures.push_back(added.keyspace + " (" + added.error + ")");
  }
  notices->set(kListenersTopic, NoticeKind::fact,
               encode_listeners(all, other_ports_of(host_)).c_str());
  const char* subject =
      failures.size() == 1 ? "does not serve the keyspace " : "does not serve the keyspaces ";
  notices->set(kKeyspacePortTopic, NoticeKind::problem,
               failures.empty() ? "" : (subject + first_names(failures)).c_str());
}

}  // namespace grey::kv
