#ifndef GREY_KERNEL_DAEMON_DAEMON_H_
#define GREY_KERNEL_DAEMON_DAEMON_H_

#include <atomic>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "config/config.h"
#include "containment/plugin_meter.h"
#include "containment/watchdog.h"
#include "containment/worker_shares.h"
#include "daemon/config_reload.h"
#include "daemon/config_values.h"
#include "daemon/data_dir.h"
#include "daemon/freed_memory.h"
#include "daemon/host_metrics.h"
#include "daemon/node_identity.h"
#include "daemon/node_services.h"
#include "daemon/notice_board.h"
#include "daemon/own_entry.h"
#include "daemon/plugin_host.h"
#include "daemon/process_inspection.h"
#include "daemon/ready_watch.h"
#include "daemon/secret_files.h"
#include "daemon/signal_watch.h"
#include "daemon/space_reserve.h"
#include "grey/glue/plugin.h"
#include "host/connection_quota.h"
#include "host/descriptor_budget.h"
#include "host/local_files.h"
#include "host/log_sink.h"
#include "host/loop_group.h"
#include "host/metric_registry.h"
#include "host/named_log.h"
#include "host/socket_net.h"
#include "host/system_clock.h"
#include "host/system_random.h"
#include "host/worker_pool.h"
#include "peers/peer_links.h"
#include "plugin/composition.h"
#include "plugin/lifecycle.h"

namespace greyd {

struct StartFailure {
  int exit_status = 0;  // 0: no failure
  std::string message;
};

// What the daemon is made of; checked already. All of it is borrowed.
struct DaemonParts {
  const Config& config;                    // after size_runtime()
  const std::vector<PluginFile>& plugins;  // in the order of starting
  const std::string& version;
  LogSink& log_sink;
  DataDir& data_dir;
  NodeIdentity& identity;
  const DescriptorBudget& descriptors;
  bool check_plugins = false;  // see WatchdogSetup::logs_short_blocks
  MemoryRelease memory_release = {};
  std::function<void()> on_ready = nullptr;  // on loop 0, when the node first serves requests
  const ConfigFile* config_file = nullptr;   // null: the node has none
  grey::Object* keys = nullptr;              // see NodeServices
  // May write the key ring. On loop 0, after the data has passed its check and before plugins load.
  std::function<StartFailure(grey::Notices*)> start_keys = nullptr;
};

// One running node: owns every top-level object, in the order of construction; they end in the
// reverse order.
class Daemon {
 public:
  static constexpr int kDamaged = 65;                  // EX_DATAERR
  static constexpr int kBlocked = 70;                  // EX_SOFTWARE; see Watchdog
  static constexpr uint64_t kDrainTimeoutMs = 41'000;  // 30 s of it for voters that catch up
  static constexpr uint64_t kPeersTimeoutMs = 1'000;
  static constexpr uint64_t kStopTimeoutMs = 20'000;  // of all after the drain
  static constexpr uint64_t kEndTimeoutMs =
      kDrainTimeoutMs + RelayDrain::kLimitNs / 1'000'000 + kPeersTimeoutMs + kStopTimeoutMs;

  explicit Daemon(const DaemonParts& parts);
  ~Daemon();

  // Runs the node on the calling thread, which becomes loop 0, until a signal or a plugin ends it.
  // Returns the exit status: 0 after an orderly end on request, kDamaged when a plugin cannot start
  // because of what stands in the data directory, that of start_keys, or else 1. Once.
  int run();

  grey::Notices* notices() { return &notices_; }

 private:
  SignalWatch::Calls signal_calls();
  SignalWatch::Calls last_signal_calls();
  NetOptions net_options();
  NodeServices make_services();
  void log(grey::LogLevel level, const std::string& text);
  void say_last(const std::string& text);  // before the process ends; any thread

  // Loop 0, in this order. start() ends in begin_stop() if anything fails.
  void start();
  StartFailure prepare_data();
  StartFailure start_plugins();
  bool load_plugin_at(size_t index, std::string* error);
  grey::Host* make_host(const PluginFile& file, ConfigValues options);
  bool start_peers(std::string* error);
  WatchdogSetup watchdog_setup(bool is_starting);
  void log_addresses();
  void notify_systemd();
  void own_entry_found(const std::string& host);

  void reload(const ReloadReply& done);  // loop 0

  // Loop 0; the first call counts.
  void begin_stop();
  void drain_plugins();
  void stop_peers();
  void stop_plugins();

  // Any thread.
  void shut_down(const std::string& who, const std::string& reason);
  grey::Object* provider(const char* interface_id, uint32_t index, const char** name);
  grey::Object* interface_of(const char* interface_id);

  struct Providers final : Borrowed<grey::PluginList> {
    explicit Providers(Daemon* owner) : daemon(owner) {}
    grey::Object* provider(const char* interface_id, uint32_t index,
                           const char** name) noexcept override {
      return daemon->provider(interface_id, index, name);
    }
    Daemon* daemon;
  };

  const DaemonParts parts_;
  Providers providers_{this};
  const ConfigValues config_values_;
  NamedLog log_;
  std::atomic<int> exit_status_{0};
  SignalWatch signals_{kEndTimeoutMs};
  LoopGroup loops_;
  SystemClock clock_;
  SystemRandom random_;
  MetricRegistry metrics_;
  NoticeBoard notices_;
  ConfigStatus config_status_{&notices_, metrics_.meter()};
  ProcessInspection inspection_;  // before the workers and the resolver, which call it
  SecretFiles secrets_;  // before the workers, who look at the files
  ConfigReload config_reload_{parts_.config_file, &parts_.log_sink, &inspection_,
                              &config_status_};  // likewise
  std::vector<std::unique_ptr<PluginMeter>> plugin_meters_;  // likewise
  WorkerPool workers_;                                       // the kernel's
  WorkerShares plugin_workers_{metrics_.meter()};
  LocalFiles files_;
  const std::shared_ptr<ConnectionQuota> connections_;
  SocketNet net_;
  HostMetrics host_metrics_;
  SpaceReserveKeeper reserve_;
  NodeServices services_;
  ReadyWatch ready_watch_{loops_.loop(0), parts_.on_ready};
  std::vector<std::unique_ptr<PluginHost>> hosts_;
  grey::Ref<grey::Transport> transport_;  // what the links are made of must outlive them
  grey::Ref<PeerLinks> peers_;
  Lifecycle lifecycle_;
  std::vector<grey::Plugin*> plugins_;  // owned by lifecycle_; in the order of parts_.plugins

  OwnEntry own_entry_{loops_.loop(0), &net_, parts_.config,
                      [this](const std::string& host) { own_entry_found(host); }};
  std::unique_ptr<Watchdog> watchdog_;
  bool stopping_ = false;
  bool peers_stopped_ = false;
  grey::FunctionTask peers_timeout_{[this] { stop_plugins(); }};
  grey::Ref<grey::Timer> peers_timer_;
  FreedMemory freed_memory_{&loops_, parts_.memory_release};
};

}  // namespace greyd

#endif  // GREY_KERNEL_DAEMON_DAEMON_H_
