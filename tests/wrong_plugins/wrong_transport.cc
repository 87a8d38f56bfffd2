// A transport that is right, and the same with one thing wrong at a time.
#include <cstring>
#include <string>

#include "grey/glue/plugin.h"
#include "grey/transport.h"

namespace {

using grey::ok_status;
using grey::Ref;
using grey::Status;
using grey::StatusCode;
using grey::Stream;

bool is_stranger(grey::ByteView bytes) {
  return bytes.size > 2 && bytes.data[0] == 0x16 && bytes.data[1] == 0x03;
}

// Hands everything on, or not quite.
class WrongStream final : public grey::Implements<Stream>, private grey::StreamHandler {
 public:
  WrongStream(Ref<Stream> inner, const std::string& fault)
      : inner_(std::move(inner)), fault_(fault) {}

  grey::Loop* loop() noexcept override { return inner_->loop(); }
  void set_handler(grey::StreamHandler* handler) noexcept override {
    handler_ = handler;
    inner_->set_handler(this);
  }
  Status write(grey::ByteView bytes) noexcept override {
    if (fault_ == "loses-bytes" && ++writes_ % 20 == 0) return ok_status();
    return said_of(inner_->write(bytes));
  }
  Status write_buffer(const grey::BufferRef* buffer) noexcept override {
    return said_of(inner_->write_buffer(buffer));
  }
  uint64_t unsent_bytes() noexcept override { return inner_->unsent_bytes(); }
  void pause_reading() noexcept override {
    if (fault_ != "reads-on") inner_->pause_reading();
  }
  void resume_reading() noexcept override { inner_->resume_reading(); }
  void close() noexcept override { fault_ == "drops-the-end" ? inner_->abort() : inner_->close(); }
  void abort() noexcept override {
    inner_->abort();
    if (fault_ == "speaks-after-abort") {
      const auto self = Ref<WrongStream>::share(this);
      grey::post(loop(),
                 [self] { self->on_closed(nullptr, grey::make_status(StatusCode::closed)); });
    }
  }
  const char* remote_address() noexcept override { return inner_->remote_address(); }

 private:
  Status said_of(Status status) {
    return fault_ == "never-busy" && status.code == StatusCode::busy ? ok_status() : status;
  }
  void on_data(Stream*, grey::ByteView bytes) noexcept override {
    if (fault_ == "crashes" && is_stranger(bytes)) std::abort();
    const auto self = Ref<WrongStream>::share(this);
    handler_->on_data(this, bytes);
  }
  void on_writable(Stream*) noexcept override {
    if (fault_ != "never-writable") handler_->on_writable(this);
  }
  void on_closed(Stream*, Status status) noexcept override {
    const auto self = Ref<WrongStream>::share(this);
    handler_->on_closed(this, status);
    if (fault_ == "closes-twice") handler_->on_closed(this, status);
  }

  const Ref<Stream> inner_;
  const std::string& fault_;
  grey::StreamHandler* handler_ = nullptr;
  uint64_t writes_ = 0;
};

class WrongListener final : public grey::Implements<grey::Listener>, private grey::Acceptor {
 public:
  WrongListener(grey::Acceptor* acceptor, const std::string& fault)
      : acceptor_(acceptor), fault_(fault) {}

  Status listen(grey::Net* net, const char* address, grey::ErrorText* error) {
    grey::Listener* inner = nullptr;
    const Status status = net->listen(address, this, &inner, error);
    inner_ = Ref<grey::Listener>::adopt(inner);
    return status;
  }
  void close() noexcept override {
    if (fault_ != "stays-open") inner_->close();
  }

 private:
  void on_accept(Stream* stream) noexcept override {
    acceptor_->on_accept(new WrongStream(Ref<Stream>::adopt(stream), fault_));
  }

  grey::Acceptor* const acceptor_;
  const std::string& fault_;
  Ref<grey::Listener> inner_;
};

class WrongDial final : private grey::ConnectDone {
 public:
  WrongDial(grey::ConnectDone* done, const std::string& fault) : done_(done), fault_(fault) {}

  void begin(grey::Host* host, grey::Loop* loop, const char* address, uint64_t timeout_ns) {
    if (fault_ == "answers-inside" && !std::strchr(address, ':')) {
      done_->connected(grey::make_status(StatusCode::invalid_argument), nullptr);
      delete this;
      return;
    }
    if (fault_ == "never-gives-up") timeout_ns *= 1000;
    host->net()->connect(loop, address, timeout_ns, this);
  }

 private:
  void connected(Status status, Stream* stream) noexcept override {
    if (status.ok()) stream = new WrongStream(Ref<Stream>::adopt(stream), fault_);
    done_->connected(status, stream);
    if (fault_ == "answers-twice") done_->connected(grey::make_status(StatusCode::failed), nullptr);
    delete this;
  }

  grey::ConnectDone* const done_;
  const std::string& fault_;
};

class WrongTransport final : public grey::PluginBase {
 public:
  explicit WrongTransport(grey::Host* host) : PluginBase(host), face_(this) {
    expose(grey::Transport::kInterfaceId, &face_);
    if (const char* fault = host->config()->text("fault")) fault_ = fault;
  }
  Status start(grey::ErrorText*) noexcept override { return ok_status(); }
  void stop(grey::Completion* done) noexcept override { done->complete(ok_status()); }

 private:
  class Face final : public grey::InterfaceOf<grey::Transport> {
   public:
    explicit Face(WrongTransport* all) : InterfaceOf(all), all_(all) {}
    Status listen(const char*, const char* address, grey::Acceptor* acceptor, grey::Listener** out,
                  grey::ErrorText* error) noexcept override {
      auto made = grey::make_ref<WrongListener>(acceptor, all_->fault_);
      const Status status = made->listen(all_->host()->net(), address, error);
      if (status.ok()) *out = made.detach();
      if (all_->fault_ == "hides-reason" && error) error->text[0] = '\0';
      return status;
    }
    void connect(grey::Loop* loop, const char*, const char* address, uint64_t timeout_ns,
                 grey::ConnectDone* done) noexcept override {
      (new WrongDial(done, all_->fault_))->begin(all_->host(), loop, address, timeout_ns);
    }

   private:
    WrongTransport* const all_;
  };

  std::string fault_;
  Face face_;
};

}  // namespace

GREY_PLUGIN_DESCRIPTOR({.name = "wrong",
                        .version = "1.0.0",
                        .license = "Apache-2.0",
                        .summary = "For the tests of greyd-plugin-check",
                        .kind = "transport",
                        .provides = {"grey.transport/1"},
                        .options = {{.name = "fault",
                                     .type = "text",
                                     .documentation = "Fault to inject. None by default."}}});

grey::Plugin* grey_plugin_create(grey::Host* host, grey::ErrorText*) {
  return new WrongTransport(host);
}
