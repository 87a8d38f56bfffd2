// The services and metrics that all sessions of an API plugin share. ApiPluginOf creates them.
#ifndef GREY_GLUE_API_CONTEXT_H_
#define GREY_GLUE_API_CONTEXT_H_

#include <string>

#include "grey/client_memory.h"
#include "grey/glue/kv_calls.h"
#include "grey/kv_access.h"
#include "grey/kv_admission.h"

namespace grey {

// Each series has the label `api`, which is the plugin's name.
struct ApiMetrics {
  ApiMetrics(Meter* meter, const std::string& plugin_name) {
    const auto make = [&](MetricKind kind, const char* name, const char* help,
                          const std::string& more_labels = "") {
      const std::string labels = "api=\"" + plugin_name + '"' + more_labels;
      return Ref<Instrument>::adopt(
          meter->instrument(kind, name, help, labels.c_str(), nullptr, 0));
    };
    const auto disconnects = [&](const std::string& reason) {
      return make(MetricKind::counter, "grey_api_disconnects_total",
                  "Connections closed to protect the node, by reason.",
                  ",reason=\"" + reason + '"');
    };
    connections = make(MetricKind::gauge, "grey_api_connections", "Open client connections.");
    duration = make(MetricKind::histogram, "grey_api_request_duration_seconds",
                    "Time from starting a request to having its response.");
    too_many = disconnects("max_connections");
    too_large = disconnects("too_large");
    too_slow = disconnects("slow_client");
    no_memory = disconnects("no_memory");
    denied = disconnects("denied");
  }

  Ref<Instrument> connections, duration;
  Ref<Instrument> too_many, too_large, too_slow, no_memory, denied;
};

// Create it in the plugin's start(). It must outlive the sessions, which use it on any loop.
struct ApiContext {
  ApiContext(Host* plugin_host, const std::string& plugin_name)
      : host(plugin_host),
        kv(static_cast<KvService*>(host->interface_of(KvService::kInterfaceId))),
        access(query_interface<KvAccess>(kv)),
        budgets(query_interface<MemoryBudgets>(kv)),
        latency(query_interface<KvLatency>(kv)),
        calls(host, kv),
        metrics(host->meter(), plugin_name) {}

  Host* const host;
  KvService* const kv;  // acts as `anonymous`; a client's requests go through its ClientLogin
  // These three are null if the service lacks them.
  const Ref<KvAccess> access;
  const Ref<MemoryBudgets> budgets;
  const Ref<KvLatency> latency;
  mutable KvCalls calls;  // thread-safe
  ApiMetrics metrics;
};

}  // namespace grey

#endif  // GREY_GLUE_API_CONTEXT_H_
