// A node without a network: the host that plugins know, on a data directory that nobody serves.
#ifndef GREY_KERNEL_OFFLINE_OFFLINE_NODE_H_
#define GREY_KERNEL_OFFLINE_OFFLINE_NODE_H_

#include <atomic>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "daemon/config_values.h"
#include "daemon/data_dir.h"
#include "daemon/node_identity.h"
#include "daemon/node_services.h"
#include "daemon/notice_board.h"
#include "daemon/secret_files.h"
#include "encryption/key_manager.h"
#include "grey/glue/plugin.h"
#include "grey/offline.h"
#include "host/local_files.h"
#include "host/log_sink.h"
#include "host/loop_group.h"
#include "host/metric_registry.h"
#include "host/named_log.h"
#include "host/system_clock.h"
#include "host/system_random.h"
#include "host/worker_pool.h"
#include "offline/input_file.h"
#include "plugin/lifecycle.h"
#include "plugin/registry.h"

namespace greyd {

class OfflinePluginHost;

// All borrowed.
struct OfflineParts {
  const Config& config;
  const std::vector<PluginFile>& plugins;  // of offline_plugins()
  LogSink& log_sink;
  DataDir& data_dir;
  NodeIdentity& identity;
  KeyManager* keys;             // null if the directory is not encrypted
  bool read_only;               // see grey/offline.h
  ConfigValues arguments = {};  // of the operation, which plugins read like configuration keys
};

class OfflineNode {
 public:
  explicit OfflineNode(const OfflineParts& parts);
  ~OfflineNode();

  // Makes the plugins, starts none, and calls `work` on a thread of its own, which may block as
  // long as it likes, while the loops turn and the workers work. Stops the storage engine when
  // `work` has returned, which flushes it. Returns what `work` returned, or `failure` with a
  // sentence in `error` when a plugin could not be made or stopped. On the main thread, once.
  int run(const std::function<int()>& work, int failure, std::string* error);

  // The rest is for `work`.

  // Starts the storage engine. False with `error`, the engine's own words, and what start()
  // returned in `code`.
  bool start_storage(std::string* error, grey::StatusCode* code = nullptr);
  // What it says does not count: other plugins see no engine any more.
  void hide_storage() { storage_started_ = false; }

  // The interface of the plugin of this kind, which lives until `work` returns; null when it has
  // none. Consensus and service answer what their plugins do without having been started. To other
  // plugins the engine's interfaces are there once it has started.
  template <typename Interface>
  Interface* of(const char* kind) {
    return static_cast<Interface*>(interface_of_kind(kind, Interface::kInterfaceId));
  }

  grey::Loop* loop() { return loops_.loop(0); }
  grey::Files* files() { return &files_; }

  // Calls `begin(completion)` on the loop and waits for the completion.
  grey::Status wait_for(const std::function<void(grey::Completion*)>& begin);

 private:
  class Terms final : public Borrowed<grey::OfflineHost> {
   public:
    explicit Terms(bool read_only) : read_only_(read_only) {}
    bool read_only() noexcept override { return read_only_; }
    grey::Status read_input(uint8_t* into, uint64_t size, uint64_t* got) noexcept override;

   private:
    const bool read_only_;
  };
  struct Made {
    const PluginFile* file;
    std::unique_ptr<OfflinePluginHost> host;
    grey::Ref<grey::Plugin> plugin;
  };

  NodeServices make_services();
  void on_loop(const std::function<void()>& call);  // and waits
  bool make_plugins(std::string* error);
  void stop_storage();
  grey::Object* interface_of(const char* interface_id);
  grey::Object* interface_of_kind(const char* kind, const char* interface_id);

  const OfflineParts parts_;
  const ConfigValues config_values_;
  NamedLog log_;
  Terms terms_;
  InputFile input_{STDIN_FILENO};
  LoopGroup loops_{1};
  SystemClock clock_;
  SystemRandom random_;
  MetricRegistry metrics_;
  WorkerPool workers_;
  SecretFiles secrets_;
  NoticeBoard notices_;
  LocalFiles files_;
  NodeServices services_;
  std::vector<Made> made_;
  Lifecycle lifecycle_;
  bool to_be_stopped_ = false;  // the engine: also after a start that failed
  std::atomic<bool> storage_started_{false};
};

}  // namespace greyd

#endif  // GREY_KERNEL_OFFLINE_OFFLINE_NODE_H_
