// What the requests of one connection share: its identity and its memory.
#ifndef GREY_PLUGINS_API_ETCD_HTTP_CLIENT_H_
#define GREY_PLUGINS_API_ETCD_HTTP_CLIENT_H_

#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "calls/rpc_call.h"
#include "http/decompressor.h"

namespace grey::etcd {

// A client is slow if it takes less than this in each of so many seconds.
inline constexpr uint64_t kSlowClientBytes = 250'000;
inline constexpr uint32_t kSlowChecks = 2;
// The state of a call in this plugin and in nghttp2.
inline constexpr uint64_t kCallStateBytes = 2560;

// On the connection's loop.
class Client {
 public:
  // The totals of its OutputQueues.
  struct Output {
    uint64_t own_bytes = 0;
    uint64_t streamed_bytes = 0;  // of those: what it may leave unread while it makes other calls
    uint64_t shared_bytes = 0;    // charged to SharedEvents
    bool is_stalled = false;      // a stream holds shared bytes, and is read too slowly
  };

  // `wake` asks for a later call of the protocol's flush().
  Client(Endpoint* served, Stream* stream, Ref<MemoryAccount> memory, std::function<void()> wake);

  Loop* loop() const { return stream_->loop(); }
  Stream* stream() const { return stream_.get(); }
  const std::shared_ptr<ClientLoad>& load() const { return load_; }
  MemoryAccount* memory() const { return load_->memory.get(); }
  // Without a token, the client's certificate decides.
  const Caller& caller_for(std::string_view token);
  void wake() const { wake_(); }

  // The socket is read while nothing holds it.
  void hold_input();
  void release_input();

  // The connection has ended, so the stream must not be called any more.
  void disconnect();

  // Sends the bytes, or drops them once the connection has ended.
  void write(std::string_view bytes);
  // So much waits in the socket that nothing more should be written.
  bool is_congested() const { return is_congested_; }
  void mark_writable() { is_congested_ = false; }
  // Whether its socket is about to get shared bytes, or is all that holds them back. A client whose
  // HTTP/2 window is closed needs no copies, and does not count.
  void set_copying(bool is_copying);
  // How much of the queues may be written now. The socket copies shared bytes, so it gets them in
  // small parts while many clients are copying, or while memory is short.
  uint64_t write_window() const;
  // Whether the last flush has used its whole window, and must be repeated without a wake().
  void set_throttled(bool is_throttled) { is_throttled_ = is_throttled; }
  bool is_throttled() const { return is_throttled_; }
  // Whether the node, and not the client, delays the output.
  bool waits_for_memory() const { return is_throttled_ && stream_->unsent_bytes() == 0; }
  uint64_t written_bytes() const { return written_bytes_; }
  // Of those: what has left the socket's queue.
  uint64_t sent_bytes() const { return written_bytes_ - stream_->unsent_bytes(); }

  // Each call counts from its first header until it ends, or turns out to be long-lived.
  void add_call();
  void remove_call();
  // Whether it has several calls, and those of the whole loop take half of the memory budget.
  bool has_too_many_calls() const;

  // Tells the account what the connection holds.
  void report_load() const;

  Endpoint* const endpoint;
  Output output;
  Decompressor decompressor;
  uint64_t input_bytes = 0;   // reserved for incomplete messages
  uint64_t call_bytes = 0;    // of the state of its short calls
  uint64_t stream_bytes = 0;  // of the state of its streaming calls

 private:
  const Ref<Stream> stream_;
  const std::shared_ptr<ClientLoad> load_;
  const std::function<void()> wake_;
  const std::shared_ptr<LoopTotals> loop_totals_;
  std::string token_;
  Caller caller_;  // for token_
  uint32_t input_holds_ = 0;
  bool is_connected_ = true;
  bool is_congested_ = false;
  bool is_throttled_ = false;
  bool is_copying_ = false;
  uint64_t written_bytes_ = 0;
};

}  // namespace grey::etcd

#endif  // GREY_PLUGINS_API_ETCD_HTTP_CLIENT_H_
