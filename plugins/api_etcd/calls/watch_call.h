// The Watch method: one stream, on which a client creates and cancels any number of watches.
#ifndef GREY_PLUGINS_API_ETCD_CALLS_WATCH_CALL_H_
#define GREY_PLUGINS_API_ETCD_CALLS_WATCH_CALL_H_

#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <string>

#include "calls/event_batch.h"
#include "calls/paused_watches.h"
#include "calls/rpc_call.h"
#include "calls/shared_events.h"
#include "grey/glue/plugin.h"
#include "grey/host_load.h"

namespace grey::etcd {

class WatchCall final : public RpcCall, private Task {
 public:
  WatchCall(CallSetting setting, RpcChannel* channel);
  ~WatchCall() override;

  void received(std::string_view request) override;
  void input_ended() override;
  void writable() override;
  void tick() override;
  void drain() override { finish(server_stopping()); }

 private:
  struct Watcher;
  using Response = MessageWriter<Message::watch_response>;

  void closed() override;
  void serve_requests();
  void end_request();
  void wait_for_next_iteration();
  void resume_after_other_clients();
  void resume_requests();
  void finish_if_exhausted();
  void create(std::string_view request);
  void refuse_watch(const std::string& reason);
  void cancel(int64_t id);
  void request_progress();
  void run() noexcept override;  // responds to a progress request once all watches have caught up

  void opened(Watcher* watcher, const KvKeyspaceStatus& status);
  bool deliver(Watcher* watcher, std::span<const KvVersionedEvent> events,
               const KvKeyspaceStatus& status);
  void ended(Watcher* watcher, KvCode code, const char* message, const KvKeyspaceStatus& status);
  // Null if there is no memory. The paused watches are then resumed later.
  std::shared_ptr<const SharedEvents::Fragments> share(const EventBatch& batch,
                                                       const KvKeyspaceStatus& status);
  SharedEvents& shared_events() const { return *endpoint().shared_events[setting().loop->index()]; }
  // Encodes and sends them. False: they must be offered again.
  bool send_events(Watcher* watcher, std::span<const KvVersionedEvent> events,
                   const KvKeyspaceStatus& status);
  bool remove_watch(int64_t id);  // returns whether it existed
  // Starts the next round, unless one is in progress or the stream cannot take events.
  void resume_watches();
  // `fill` adds the fields after the id.
  template <typename Fill>
  void send_response(int64_t id, int64_t revision, Fill fill, SharedBytes events = nullptr);

  std::map<int64_t, std::unique_ptr<Watcher>> watchers_;
  PausedWatches paused_;
  // Requests take effect in order, so they wait while a watch opens.
  std::list<std::string> requests_;
  bool retries_ = false;  // the first request was refused for the moment, and waits for tick()
  bool is_busy_ = false;  // with the first request, or it waits for the next loop iteration
  bool waits_for_memory_ = false;
  bool has_input_ended_ = false;
  bool has_lost_watch_ = false;  // to a compaction
  int64_t next_id_ = 0;
  int64_t revision_ = 0;  // the highest that the stream has seen

  const Ref<LoopLoad> loop_load_;  // null if the host has none
  FunctionTask resume_task_{[this] { resume_after_other_clients(); }};
  Ref<Timer> resume_timer_;

  // Of the progress requests: what the response must reach, and until when it is tried.
  int64_t wanted_progress_ = 0;
  uint64_t progress_deadline_ns_ = 0;
  Ref<Timer> progress_timer_;
};

}  // namespace grey::etcd

#endif  // GREY_PLUGINS_API_ETCD_CALLS_WATCH_CALL_H_
