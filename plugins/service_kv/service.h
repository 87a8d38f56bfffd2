// The key-value service: forms or resumes the cluster, opens this node's replicas, and joins the
// parts (genesis, routers, gatherer) to the interfaces that the kernel and client APIs use.
#ifndef GREY_SERVICE_KV_SERVICE_H_
#define GREY_SERVICE_KV_SERVICE_H_

#include <memory>
#include <string>

#include "access/client_gateway.h"
#include "access/rule_sync.h"
#include "admin/dispatcher.h"
#include "admin/document_table.h"
#include "backup/backups.h"
#include "backup/restore.h"
#include "cluster/departure.h"
#include "cluster/expulsion.h"
#include "cluster/gatherer.h"
#include "cluster/genesis.h"
#include "control/control.h"
#include "extension/extension_host.h"
#include "grey/glue/plugin.h"
#include "grey/kv.h"
#include "grey/kv_backup.h"
#include "grey/kv_txn.h"
#include "grey/peers.h"
#include "grey/service.h"
#include "quota/quota_gate.h"
#include "request/router.h"
#include "runtime/component.h"
#include "runtime/peer_rpc.h"
#include "upkeep/accepted_loss.h"
#include "upkeep/record_upkeep.h"
#include "versioned/port_board.h"

namespace grey::kv {

class HotStorage;
class RestoredStorage;

class KvPlugin final : public PluginBase, private PeerHandler, private MetricRefresher {
 public:
  explicit KvPlugin(Host* host);

  Object* query(const char* interface_id) noexcept override;
  Status start(ErrorText* error) noexcept override;
  void drain(Completion* done) noexcept override;
  void stop(Completion* done) noexcept override;

 private:
  ~KvPlugin() override;

  class ServiceFace final : public InterfaceOf<Service> {
   public:
    explicit ServiceFace(KvPlugin* plugin) : InterfaceOf(plugin), plugin_(plugin) {}
    bool ready() noexcept override { return plugin_->ready_.load(); }

   private:
    KvPlugin* plugin_;
  };

  // PeerHandler.
  uint32_t loop_of(uint32_t route) noexcept override;
  void on_message(uint32_t from, uint32_t route, const BufferRef* payload,
                  const PeerInfo* info) noexcept override;
  bool handle(uint32_t from, uint32_t loop, const BufferRef* payload, const PeerInfo* info);
  void refresh() noexcept override;  // metrics

  void make_hot_storage();
  void make_instruments();
  void make_components();
  void make_access_components();
  void make_encryption_components(RuleStore* rules);
  void joined(const GenesisRecord& record);
  Async<> begin(std::shared_ptr<const Topology> topology, Control::ReplicasAtStart replicas);
  void set_topology(const std::shared_ptr<const Topology>& topology);
  void expelled(const std::string& why);
  Async<> shut_down(Completion* done);
  Async<> stop_router(Router* router);
  Scope* jobs() { return shared_.routers[0]->calls(); }  // of loop 0

  ServiceFace service_face_{this};
  ClientGateway gateway_{this};
  ExtensionHost extensions_{this, &gateway_};
  BackupRestorer restorer_;
  RecordUpkeep upkeep_;
  AcceptedLoss loss_;
  PortBoard port_board_{this, host()};
  Ref<RestoredStorage> restored_storage_;
  Ref<HotStorage> hot_storage_;  // null if it is turned off
  RouterShared shared_;
  QuotaGate quota_gate_;
  HistoryLimit history_limit_;
  ClusterSettings yaml_;
  std::unique_ptr<PeerRpc> rpc_;
  std::unique_ptr<Components> components_;
  // Those of the components that the plugin calls itself; null until start().
  Control* control_ = nullptr;
  InitialData* initial_data_ = nullptr;
  Genesis* genesis_ = nullptr;
  Gatherer* gatherer_ = nullptr;
  ActionDispatcher* actions_ = nullptr;
  Expulsion* expulsion_ = nullptr;
  Departure* departure_ = nullptr;
  Backups* backups_ = nullptr;
  BackupRegistry* backup_registry_ = nullptr;
  RuleSync* rule_sync_ = nullptr;
  DocumentTable documents_;
  std::atomic<bool> ready_{false};
  bool stopping_ = false;
  Async<> shutdown_;         // in no scope, because it outlives them all
  bool was_member_ = false;  // when it started
  std::atomic<uint64_t> malformed_logged_ns_{0};
  Ref<Instrument> used_bytes_;
  Ref<Instrument> client_bytes_;
  Ref<Instrument> client_limit_bytes_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_SERVICE_H_
