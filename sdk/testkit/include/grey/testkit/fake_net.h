// A transport and its connections, whose other ends are the test's.
#ifndef GREY_TESTKIT_FAKE_NET_H_
#define GREY_TESTKIT_FAKE_NET_H_

#include <string>
#include <string_view>
#include <utility>

#include "grey/glue/bytes.h"
#include "grey/glue/status.h"
#include "grey/testkit/extensible.h"
#include "grey/testkit/fake_host.h"
#include "grey/transport.h"

namespace grey::testkit {

// A client that takes what is sent when the test says so.
class FakeStream final : public Extensible<Stream> {
 public:
  explicit FakeStream(Loop* loop) : loop_(loop) {}
  Loop* loop() noexcept override { return loop_; }
  void set_handler(StreamHandler* handler) noexcept override { handler_ = handler; }
  Status write(ByteView bytes) noexcept override {
    sent.append(text_of(bytes));
    return queued(bytes.size);
  }
  Status write_buffer(const BufferRef* buffer) noexcept override {
    sent.append(text_of(*buffer));
    ++buffers;
    return queued(buffer->size);
  }
  uint64_t unsent_bytes() noexcept override { return unsent; }
  void pause_reading() noexcept override { paused = true; }
  void resume_reading() noexcept override { paused = false; }
  void close() noexcept override { closed = true; }
  void abort() noexcept override {
    handler_ = nullptr;
    aborted = true;
  }
  const char* remote_address() noexcept override { return "127.0.0.1:1"; }

  bool has_handler() const { return handler_ != nullptr; }
  void receive(std::string_view bytes) { handler_->on_data(this, view_of(bytes)); }
  // The client closes its sending side.
  bool end() { return handler_->on_end(this); }
  void break_off() { handler_->on_closed(this, make_status(StatusCode::closed)); }
  // The client takes everything.
  void take() {
    unsent = 0;
    if (std::exchange(busy_, false)) handler_->on_writable(this);
  }
  // The client takes all but so many bytes, which must be at most half of the unsent ones.
  void take_all_but(uint64_t bytes) {
    unsent = bytes;
    if (std::exchange(busy_, false)) handler_->on_writable(this);
  }
  size_t answers(std::string_view status = "HTTP/1.1 200") const {
    size_t count = 0;
    for (size_t at = 0; (at = sent.find(status, at)) != std::string::npos; ++at) ++count;
    return count;
  }

  bool takes_all = true;
  bool paused = false;
  bool closed = false;
  bool aborted = false;
  uint64_t unsent = 0;
  std::string sent;
  size_t buffers = 0;  // that were sent without a copy

 private:
  static constexpr uint64_t kHighWaterBytes = 1 << 20;

  Status queued(uint64_t size) {
    if (!takes_all) unsent += size;
    if (unsent <= kHighWaterBytes) return ok_status();
    busy_ = true;
    return make_status(StatusCode::busy);
  }

  Loop* loop_;
  StreamHandler* handler_ = nullptr;
  bool busy_ = false;
};

// Takes whoever listens; the test calls the acceptor with streams of its own.
class FakeTransport final : public Service<Transport> {
 public:
  Status listen(const char* purpose, const char* address, Acceptor* who, Listener** out,
                ErrorText* error) noexcept override {
    acceptor = who;
    asked = std::string(purpose) + " " + address;
    if (!free) {
      set_error(error, "somebody else is there");
      return make_status(StatusCode::already_exists);
    }
    listener_.listens = true;
    *out = &listener_;
    return ok_status();
  }
  void connect(Loop*, const char*, const char*, uint64_t, ConnectDone*) noexcept override {}

  bool free = true;  // the address
  bool listens() const { return listener_.listens; }
  Acceptor* acceptor = nullptr;
  std::string asked;  // purpose and address

 private:
  struct FakeListener final : Service<Listener> {
    void close() noexcept override { listens = false; }
    bool listens = false;
  };
  FakeListener listener_;
};

}  // namespace grey::testkit

#endif  // GREY_TESTKIT_FAKE_NET_H_
