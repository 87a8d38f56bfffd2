// One request and the making of its answer. Lives until its answer is made, even when the
// connection it came on is gone.
#ifndef GREY_PLUGINS_API_HTTP_EXCHANGE_H_
#define GREY_PLUGINS_API_HTTP_EXCHANGE_H_

#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "event_source.h"
#include "grey/glue/ref.h"
#include "grey/host.h"
#include "grey/kv.h"
#include "grey/kv_access.h"
#include "grey/kv_admission.h"
#include "grey/kv_backup.h"
#include "grey/kv_leases.h"
#include "grey/kv_namespaces.h"
#include "grey/kv_sign_in.h"
#include "grey/kv_transactions.h"
#include "grey/kv_watch.h"
#include "grey/memory_account.h"
#include "response.h"

namespace grey::http {

class WatchMemory;

class MemberHosts;

// What exchanges work with. The plugin has one, and each identity of a connection a copy.
struct ApiContext {
  Host* host = nullptr;
  KvService* kv = nullptr;
  KvTransactions* txns = nullptr;  // null: the service has none
  KvBackups* backups = nullptr;  // null: the service makes none
  KvWatches* watches = nullptr;  // null: the service has none
  KvLeases* leases = nullptr;    // null: the service has none
  KvAccess* access = nullptr;    // null: the service has no access control
  KvLatency* latency = nullptr;  // null: the service takes no reports
  KvCaller* caller = nullptr;    // in a copy: the client, to which the interfaces above are bound
  KvSignIn* sign_in = nullptr;   // in a copy: that client's, if the service has one
  Ref<MemoryAccount> memory;     // in a copy: the connection's
  KvNamespaces* namespaces = nullptr;  // null: the service reports no feature level
  uint64_t max_key_bytes = 32 << 10;
  uint64_t max_value_bytes = 8 << 20;
  uint64_t max_batch_bytes = 16 << 20;
  std::vector<std::string> hosts;  // see refuse_by_origin()
  const MemberHosts* member_hosts = nullptr;
  bool has_console = true;
  bool plus_is_space = false;  // in queries
  std::span<const std::shared_ptr<WatchMemory>> watch_memory;  // by loop
  uint64_t watch_write_timeout_ns = 60'000'000'000;
};

// A permission check that must wait until the client's token has been verified.
struct DeferredCheck {
  KvPermission permission;
  const char* operation;
  bool is_final;
  std::string key;
};

class Exchange;

// The session, on the exchange's loop.
class ExchangeOwner {
 public:
  // The answer is there.
  virtual void answered(Exchange& exchange) = 0;
  // So much of an answer has been made already.
  virtual void holds(uint64_t bytes) = 0;
  // Whether so much more may be held in memory for clients.
  virtual bool has_room(uint64_t bytes) = 0;
  // Until when more may be begun for an answer, by the loop's clock: the node may be stopping.
  virtual uint64_t begins_until_ns() = 0;
  // Whether the exchange, which is about to begin, must be refused because of overload.
  virtual bool sheds(const Exchange& /*exchange*/) { return false; }

 protected:
  ~ExchangeOwner() = default;
};

// What an exchange touches, for the order of pipelined requests.
enum class Access { none, read, write, everything };

class Exchange : public std::enable_shared_from_this<Exchange> {
 public:
  virtual ~Exchange() = default;

  // Begins. The answer may be there when it returns.
  void begin(ExchangeOwner* owner);
  // The connection is gone: nobody is told any more.
  void abandon() { owner_ = nullptr; }
  // Ends an endless exchange with this error, at any stage.
  virtual void interrupt(KvCode /*code*/, const char* /*message*/) {}

  bool begun() const { return begun_; }
  bool done() const { return done_; }
  const Response& response() const { return response_; }
  // As it is sent, which for an EventSource may differ from response().
  Response take_response();
  // What the owner was told to hold for it before it was done.
  uint64_t told_bytes() const { return told_bytes_; }

  // Whether it must wait for `earlier`, which came before it on the same connection.
  bool conflicts_with(const Exchange& earlier) const;

  std::shared_ptr<const ApiContext> bound_context;  // keeps the one it was routed with alive
  std::vector<DeferredCheck> deferred_checks;       // they come before run()
  const char* operation = "other";  // for metrics: a literal
  Access access = Access::none;
  std::string key;  // for read and write
  std::optional<EventSourceClient> event_source;
  bool head_only = false;
  bool keep_alive = true;
  bool is_endless = false;     // its body ends only with an error; excludes keep_alive
  bool large_answer = false;   // it may be one: see Pipeline::must_wait()
  uint64_t request_bytes = 0;  // of memory; held as long as the exchange
  uint64_t arrived_ns = 0;     // when the request had been read
  uint64_t received_ns = 0;    // earlier, if it waited behind a full pipeline
  uint64_t max_queued_ns = UINT64_MAX;  // from then until it begins, on an overloaded node

 protected:
  virtual void run() = 0;
  // Once, on the loop.
  void finish(Response response);
  // finish() for what changed nothing: when the node has no memory to keep the answer until the
  // client takes it, the answer is `busy`.
  void finish_read(Response response);
  // Tells of a part of the answer that is made already.
  void hold(uint64_t bytes);
  bool has_room(uint64_t bytes) const { return owner_ && owner_->has_room(bytes); }
  // Whether more may be begun for the answer: not for long while the node is stopping, and nothing
  // when nobody waits for the answer any more, since the service may have been stopped then.
  bool may_begin_more(uint64_t now_ns) const {
    return owner_ && now_ns < owner_->begins_until_ns();
  }

 private:
  void run_after_checks();

  ExchangeOwner* owner_ = nullptr;
  std::shared_ptr<Exchange> self_;  // while the answer is being made
  bool begun_ = false;
  bool done_ = false;
  uint64_t told_bytes_ = 0;
  Response response_;
};

// An answer that was clear from the request alone.
class FixedExchange final : public Exchange {
 public:
  explicit FixedExchange(Response response) : prepared_(std::move(response)) {}

 private:
  void run() override { finish(std::move(prepared_)); }
  Response prepared_;
};

}  // namespace grey::http

#endif  // GREY_PLUGINS_API_HTTP_EXCHANGE_H_
