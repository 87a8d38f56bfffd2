// The body of a watch response: passes events to the client as fast as it reads them.
//
// A stream refuses events while its backlog fills its window, and the service offers them again
// from the history. The loop's budget bounds all streams together:
// - From half of it, clients that have stopped reading are disconnected, and streams that were
//   refused a large batch keep waiting. This leaves the other half to the streams that keep up.
// - When it is used up, windows shrink, and only small batches and shared values are accepted.
#ifndef GREY_PLUGINS_API_HTTP_WATCH_STREAM_H_
#define GREY_PLUGINS_API_HTTP_WATCH_STREAM_H_

#include <functional>
#include <memory>

#include "body_source.h"
#include "grey/glue/plugin.h"
#include "watch_lines.h"

namespace grey::http {

class WatchStream final : public BodySource, private KvWatcher {
 public:
  struct Options {
    WatchFormat format = WatchFormat::ndjson;
    uint64_t progress_ns = 0;       // the interval of progress lines
    uint64_t write_timeout_ns = 0;  // how long the client may accept nothing
  };
  // Called once: with `ok` when the stream has started, or with the reason why it has not.
  using Started = std::function<void(KvCode, const char* message)>;

  WatchStream(Loop* loop, std::shared_ptr<WatchMemory> memory, const Options& options);
  ~WatchStream() override;

  void open(KvWatches* watches, const KvWatchRequest& request, Started started);
  // Releases the watch, and ends the stream with its last token and this error.
  void interrupt(KvCode code, const char* message);

  void next(BodySink* sink) override;

 private:
  void opened() noexcept override;
  bool events(const KvEventBatch* batch) noexcept override;
  void synced() noexcept override;
  void ended(KvCode code, const char* message) noexcept override;

  void end(KvCode code, const char* message, bool with_token);
  void add_progress(bool synced);
  void schedule_progress();
  void send_progress();
  void schedule_poll();
  void poll();
  void resume_if_ready();
  void lines_changed();

  void measure_unsent();
  void account();
  uint64_t backlog_bytes() const { return lines_.size() + unsent_bytes_; }
  uint64_t window_bytes() const;
  bool is_stalled() const;

  Loop* const loop_;
  const std::shared_ptr<WatchMemory> memory_;
  const Options options_;
  WatchLines lines_;
  Started started_;
  Ref<KvWatch> watch_;  // null once it has ended
  bool lists_first_ = false;
  bool interrupted_ = false;

  BodySink* sink_ = nullptr;  // null until the response's head has been sent
  bool sink_waits_ = false;
  uint64_t unsent_bytes_ = 0;  // in the connection, when last measured
  uint64_t last_read_ns_ = 0;  // when the client last accepted bytes, or had none to accept

  bool paused_ = false;
  uint64_t wanted_bytes_ = 0;  // by the refused batch; reserved for it once the watch is resumed
  uint64_t charged_bytes_ = 0;

  FunctionTask progress_task_{[this] { send_progress(); }};
  Ref<Timer> progress_timer_;
  // A Stream reports that it has drained only after it held 1 MiB, which is too much per watcher.
  FunctionTask poll_task_{[this] { poll(); }};
  Ref<Timer> poll_timer_;
  uint64_t poll_delay_ns_ = 0;
};

}  // namespace grey::http

#endif  // GREY_PLUGINS_API_HTTP_WATCH_STREAM_H_
