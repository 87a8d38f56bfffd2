// A TCP connection on one loop.
#ifndef GREY_KERNEL_HOST_SOCKET_STREAM_H_
#define GREY_KERNEL_HOST_SOCKET_STREAM_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "grey/glue/loop_object.h"
#include "grey/glue/plugin.h"
#include "grey/glue/ref.h"
#include "grey/host_extras.h"
#include "grey/host_load.h"
#include "grey/net.h"
#include "host/connection_quota.h"
#include "host/loop_thread.h"
#include "host/reactor.h"
#include "host/send_queue.h"

namespace greyd {

struct StreamOptions {
  uint64_t high_water_bytes = 1024 * 1024;
  // close() gives up (aborts and reports `timed_out`) when the other side takes nothing for so
  // long.
  uint64_t close_timeout_ns = 10'000'000'000;
  // After close() has sent all it waits this long at most for the other side's end, so that data
  // still arriving does not make the kernel throw away what the other side has not read yet.
  uint64_t linger_timeout_ns = 1'000'000'000;
};

// What grey::Stream leaves open: on_closed brings `closed` for an orderly end by either side and
// otherwise the errno (a reset is `io_error`). When the other side ends and on_end() says no,
// what is still unsent is tried once and dropped. A release of the last reference aborts even a
// stream that is closing. write() never refuses for size: who ignores `busy` has a queue without
// limit.
class SocketStream final : public grey::LoopObject<grey::Stream>,
                           private FdTarget,
                           private Sender,
                           private grey::Task {
 public:
  // Takes over `fd`, connected and non-blocking. One reference for the caller. `place` is given
  // back with the descriptor.
  static grey::Ref<SocketStream> adopt(LoopThread* loop, int fd, const StreamOptions& options,
                                       ConnectionPlace place = nullptr);

  grey::Loop* loop() noexcept override { return loop_; }
  void set_handler(grey::StreamHandler* handler) noexcept override;
  grey::Status write(grey::ByteView bytes) noexcept override;
  grey::Status write_buffer(const grey::BufferRef* buffer) noexcept override;
  uint64_t unsent_bytes() noexcept override { return queue_.bytes(); }
  void pause_reading() noexcept override;
  void resume_reading() noexcept override;
  void close() noexcept override;
  void abort() noexcept override;
  const char* remote_address() noexcept override { return remote_address_.c_str(); }
  grey::Object* query(const char* interface_id) noexcept override;

 private:
  enum class State { open, closing, lingering, closed };
  class TimeoutTask;
  struct Endpoint final : grey::InterfaceOf<grey::StreamEndpoint> {
    explicit Endpoint(SocketStream* owner)
        : InterfaceOf(static_cast<grey::Stream*>(owner)), stream(owner) {}
    const char* local_address() noexcept override;
    SocketStream* stream;
    std::string text;
  };
  struct Buffering final : grey::InterfaceOf<grey::StreamBuffering> {
    explicit Buffering(SocketStream* owner)
        : InterfaceOf(static_cast<grey::Stream*>(owner)), stream(owner) {}
    void limit_unsent(uint32_t bytes) noexcept override;
    SocketStream* stream;
  };
  struct Priority final : grey::InterfaceOf<grey::StreamPriority> {
    explicit Priority(SocketStream* owner) : InterfaceOf(static_cast<grey::Stream*>(owner)) {}
    void prioritize() noexcept override { is_high = true; }
    bool is_high = false;
  };

  SocketStream(LoopThread* loop, int fd, const StreamOptions& options, ConnectionPlace place);
  ~SocketStream() override;

  void on_unused() noexcept override { abort(); }
  void on_readable() noexcept override;
  void on_writable() noexcept override;
  bool takes_received() noexcept override { return wants_data() && !held_back_; }
  void on_received(const uint8_t* data, int result, uint32_t room) noexcept override;
  // Of the turn's outbox.
  uint32_t offer(int* fd, iovec* parts, uint32_t most) noexcept override;
  void sent(int result) noexcept override;
  void send() noexcept override;
  bool is_bulk() const noexcept override;
  void run() noexcept override;  // tells what was held back

  grey::Status after_queueing();
  void schedule_flush();
  void flush();
  void flushed(int error, bool progress);
  void tell_writable();
  void send_failed(int error);
  void all_sent();
  bool wants_data() const { return state_ != State::open || !reading_paused_; }
  // What to do after a call to recv().
  enum class Next { read_more, wait, nothing };
  Next take(const uint8_t* data, ssize_t result, size_t room);
  void read_some(Next next);
  void other_side_ended();
  void start_timeout(uint64_t after_ns);
  void on_timeout();
  void finish(grey::Status status);  // closes, tells the handler
  void shut();                       // closes, tells nobody

  LoopThread* const loop_;
  const StreamOptions options_;
  std::string remote_address_;
  Endpoint endpoint_{this};
  Buffering buffering_{this};
  Priority priority_{this};
  ConnectionPlace place_;
  std::unique_ptr<FdWatch> watch_;  // null once closed
  grey::StreamHandler* handler_ = nullptr;
  SendQueue queue_;
  State state_ = State::open;
  // What a call to recv() brought when reading had just been paused.
  struct HeldBack {
    int result;
    std::string data;
  };
  std::optional<HeldBack> held_back_;
  bool reading_paused_ = false;
  bool flush_scheduled_ = false;
  bool waiting_writable_ = false;  // the socket's buffer was full
  bool peer_ended_ = false;        // its sending half
  int send_error_ = 0;             // nothing can be sent any more; the reading side ends the stream
  uint64_t busy_level_ = 0;        // unsent bytes at the last `busy`; 0: nobody waits
  std::unique_ptr<TimeoutTask> timeout_task_;
  grey::Ref<grey::Timer> timeout_;
};

}  // namespace greyd

#endif  // GREY_KERNEL_HOST_SOCKET_STREAM_H_
