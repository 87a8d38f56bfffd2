// Where clients enter the service: signs them in, and has the anonymous client of each loop.
#ifndef GREY_SERVICE_KV_CLIENT_GATEWAY_H_
#define GREY_SERVICE_KV_CLIENT_GATEWAY_H_

#include <memory>
#include <string>
#include <vector>

#include "access/bulk_delete_log.h"
#include "access/connection_budgets.h"
#include "access/namespaces.h"
#include "access/service_interfaces.h"
#include "grey/kv_access.h"
#include "grey/kv_admission.h"

namespace grey::kv {

// It lives as long as the plugin, so the interfaces exist before start() and after stop().
class ClientGateway final : private ClientSource {
 public:
  explicit ClientGateway(Object* plugin) : plugin_(plugin) {}

  // The interfaces that belong to no caller. Not retained; null for other ids.
  Object* find(const char* interface_id);

  // Comes after the routers exist, and before any request and any of the following calls. `hurry`
  // is called on loop 0.
  void open(const ServiceParts& parts, const std::function<void()>& hurry);
  AccessShared* access() { return access_.get(); }
  RequestMetrics* metrics() { return metrics_.get(); }
  // By loop; each may be read only on its loop.
  const std::vector<RequestSampler>* samplers() const { return &samplers_; }
  // The keys that the current rules let `caller` read. Any loop.
  ReadableKeys readable_keys(const Presented& caller) const;
  // Resumes the requests that wait for the rules. On loop 0.
  void attempt_ended();
  // The identity plugin:NAME, for use on loop 0.
  Ref<KvCaller> sign_in_extension(const char* name);
  // On loop 0, before the routers stop.
  void stop_verifying() { verifier_->stop(); }
  // Writes the pending summaries of bulk deletes. On loop 0, before the audit log stops.
  void stop_auditing() { bulk_deletes_->stop(); }
  // On `loop`, before its router stops.
  void stop(Loop* loop) {
    sign_in_waits_[loop->index()]->stop();
    waits_[loop->index()]->stop();
    hubs_[loop->index()]->stop();
    keyspace_feeds_[loop->index()]->stop();
  }

 private:
  struct AccessFace final : InterfaceOf<KvAccess> {
    AccessFace(Object* plugin, ClientGateway* owner) : InterfaceOf(plugin), gateway(owner) {}
    KvCaller* sign_in(Loop* loop, const KvCredentials* credentials) noexcept override;
    ClientGateway* gateway;
  };

  struct LatencyFace final : InterfaceOf<KvLatency> {
    LatencyFace(Object* plugin, ClientGateway* owner) : InterfaceOf(plugin), gateway(owner) {}
    void record(Loop* loop, uint64_t latency_ns) noexcept override {
      if (gateway->metrics_) gateway->metrics_->record_reported(loop, latency_ns);
    }
    ClientGateway* gateway;
  };

  ClientContext* client_on(Loop* loop) override { return &anonymous_[loop->index()]; }
  ClientContext make_client(Object* owner, Loop* loop, Presented presented, bool bound,
                            std::unique_ptr<ExternalToken> external = nullptr);
  KvCaller* sign_in(Loop* loop, const KvCredentials& credentials);

  Object* const plugin_;
  std::unique_ptr<AccessShared> access_;
  std::unique_ptr<BulkDeleteLog> bulk_deletes_;
  std::unique_ptr<RequestMetrics> metrics_;
  std::unique_ptr<ConnectionBudgets> budgets_;
  ServiceParts parts_;
  std::vector<std::unique_ptr<RuleWait>> waits_;            // by loop
  std::vector<std::unique_ptr<SignInWait>> sign_in_waits_;  // by loop
  std::unique_ptr<TokenVerifier> verifier_;
  std::unique_ptr<WatchShared> watch_shared_;
  std::vector<std::unique_ptr<WatchHub>> hubs_;                 // by loop
  std::vector<std::unique_ptr<KeyspaceFeeds>> keyspace_feeds_;  // by loop
  std::vector<WatchKeyMemory> watch_keys_;                      // by loop
  std::vector<RequestSampler> samplers_;                        // by loop
  std::vector<ClientContext> anonymous_;                        // by loop
  ServiceInterfaces unbound_{plugin_, this};
  AccessFace access_face_{plugin_, this};
  LatencyFace latency_face_{plugin_, this};
  Namespaces namespaces_{plugin_, &parts_};
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_CLIENT_GATEWAY_H_
