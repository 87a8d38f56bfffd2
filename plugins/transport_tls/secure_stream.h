// A stream whose bytes are sealed on the way, above a stream of the host.
#ifndef GREY_PLUGINS_TRANSPORT_TLS_SECURE_STREAM_H_
#define GREY_PLUGINS_TRANSPORT_TLS_SECURE_STREAM_H_

#include <atomic>
#include <functional>
#include <memory>
#include <string>

#include "grey/certificate.h"
#include "grey/glue/loop_object.h"
#include "grey/glue/plugin.h"
#include "grey/net.h"
#include "handshake_queue.h"
#include "plain_connections.h"
#include "tls_session.h"

namespace grey::tls {

// Whether the other side may speak without TLS. Told by its first bytes.
enum class Plaintext { refuse, accept };

// How a port treats those who connect to it.
struct PortRules {
  std::shared_ptr<const TlsContext> context;  // null: without TLS
  Plaintext plaintext = Plaintext::refuse;
  // Counts those without TLS. Null: nobody wants to know.
  PlainConnections* plain_connections = nullptr;
};

class VerifiedStreams;

// All on its loop; only steps of the handshake run on a worker, and then nobody else touches the
// session.
class SecureStream final : public LoopObject<Stream>, private StreamHandler, private Task {
 public:
  // Told once, on the loop: the stream is ready for use, or why not (`failure()` has a sentence).
  // After a failure the other side has been told why, or a time has passed, and all is over.
  using Ready = std::function<void(Status)>;

  // One reference for the caller, who may release it to give up.
  SecureStream(Ref<Stream> raw, const PortRules& rules, HandshakeQueue* handshakes);

  void begin(uint64_t timeout_ns, Ready ready);
  // Whether anything came from the other side: who connects and hangs up may be a health check.
  bool was_addressed() const { return addressed_; }
  const std::string& failure() const { return failure_; }

  // Of one that is ready.
  bool is_encrypted() const { return session_ != nullptr; }
  // What is to be said of it though it works: that its certificate has expired. Else empty.
  std::string remark() const;
  // Has it reviewed from now on, if it has shown a certificate.
  void enlist(std::shared_ptr<VerifiedStreams> list);
  // Whether what it has shown is still believed: empty, or why not.
  std::string review(const Credentials& by) const;
  // Tells whoever has dialled it that another stream is wanted.
  void ask_for_renewal();
  // Ends it, and tells its user.
  void disown();

  // Stream
  Object* query(const char* interface_id) noexcept override;
  Loop* loop() noexcept override { return loop_; }
  void set_handler(StreamHandler* handler) noexcept override;
  Status write(ByteView bytes) noexcept override;
  Status write_buffer(const BufferRef* buffer) noexcept override;
  uint64_t unsent_bytes() noexcept override;
  void pause_reading() noexcept override;
  void resume_reading() noexcept override;
  void close() noexcept override;
  void abort() noexcept override;
  const char* remote_address() noexcept override { return remote_address_.c_str(); }

 private:
  enum class State { greeting, shaking, refusing, open, closing, over };
  class ShownCertificate;
  struct Encryption final : InterfaceOf<EncryptedStream> {
    using InterfaceOf::InterfaceOf;
  };

  ~SecureStream() override;
  void on_unused() noexcept override { abort(); }

  // From the stream below.
  void on_data(Stream*, ByteView bytes) noexcept override;
  void on_writable(Stream*) noexcept override;
  void on_closed(Stream*, Status status) noexcept override;
  bool on_end(Stream*) noexcept override;

  void greet();
  void shake();
  void run() noexcept override;  // a step of the handshake, on a worker
  void step_done();
  void get_ready();
  void fail(Status status, std::string why);
  void tell_ready(Status status);

  void deliver(ByteView* bytes);
  void deliver_received();
  bool open_records(ByteView* bytes);
  bool tell_end();
  void finish();
  void leave_list();
  void schedule_seal();
  void seal(ByteView bytes);
  void seal_pending();
  void send(std::string bytes);
  Status after_writing();
  template <typename Function>
  void defer(TurnPhase phase, Function function);

  Ref<Stream> raw_;
  Loop* const loop_;
  const std::string remote_address_;
  const std::shared_ptr<const TlsContext> context_;
  const Plaintext plaintext_;
  PlainConnections* const plain_connections_;
  std::unique_ptr<TlsSession> session_;  // null once the other side speaks without TLS
  HandshakeQueue* const handshakes_;
  Encryption encryption_{static_cast<Stream*>(this)};

  State state_ = State::greeting;
  StreamHandler* handler_ = nullptr;
  std::string received_;  // and not opened yet

  // Of the handshake.
  Ready ready_;
  FunctionTask too_late_;
  Ref<Timer> timeout_;
  bool addressed_ = false;
  bool stepping_ = false;  // a worker has session_, step_in_ and step_out_
  std::string step_in_;
  std::string step_out_;
  TlsSession::Progress progress_ = TlsSession::Progress::more;
  bool begun_ = false;
  std::atomic<bool> gone_{false};  // nobody waits for a step any more
  std::string failure_;
  Status failure_status_ = ok_status();

  bool reading_ = true;
  bool delivery_planned_ = false;
  bool raw_ended_ = false;  // the other side's half of it; what is in received_ comes before that
  bool end_told_ = false;
  bool open_after_end_ = false;
  std::string pending_;  // what is written in a turn goes into as few records as possible
  bool seal_planned_ = false;
  bool blocked_ = false;         // the stream below takes no more for now
  bool told_busy_ = false;       // so the handler waits for on_writable
  Status broken_ = ok_status();  // by bytes that are no TLS, or the other side's refusal
  Ref<ShownCertificate> certificate_;
  std::shared_ptr<VerifiedStreams> list_;
  uint64_t list_entry_ = 0;
  std::shared_ptr<void> counted_as_plain_;
};

}  // namespace grey::tls

#endif  // GREY_PLUGINS_TRANSPORT_TLS_SECURE_STREAM_H_
