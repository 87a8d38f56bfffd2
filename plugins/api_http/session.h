// One client connection: reads requests, has them answered, writes the answers in order.
//
// Pipelined requests run at the same time unless they touch the same key; what a client may have
// under way, queued or half-sent is bounded.
#ifndef GREY_PLUGINS_API_HTTP_SESSION_H_
#define GREY_PLUGINS_API_HTTP_SESSION_H_

#include <memory>
#include <string>

#include "exchange.h"
#include "grey/glue/byte_budget.h"
#include "grey/glue/server_session.h"
#include "pipeline.h"
#include "request_metrics.h"
#include "request_parser.h"

namespace grey::http {

struct SessionLimits {
  ParserLimits parser;
  uint32_t max_pipelined = 128;
  // Requests and answers of one connection: above it nothing more is read from it or begun for it.
  uint64_t held_bytes = 16 << 20;
  uint64_t request_timeout_ns = 30'000'000'000;  // from a request's first byte to its last
  uint64_t idle_timeout_ns = 300'000'000'000;
  uint64_t write_timeout_ns = 60'000'000'000;  // without any byte taken by the client
  // The same for a backup, which often goes into a pipe that pauses. Few run at a time.
  uint64_t streamed_write_timeout_ns = 3'600'000'000'000;
};

// All on its loop.
class Session final : public ServerSession,
                      private ExchangeOwner,
                      private BodySink,
                      private ByteBudget::Waiter,
                      private Task {
 public:
  Session(const ApiContext* context, RequestMetrics* metrics, const SessionLimits* limits,
          ByteBudget* budget, Stream* stream);
  ~Session() override;

  // ServerSession. The requests that are here when the node stops, or come soon, are the last; then
  // it ends, in a few seconds whatever the client does.
  void received(ByteView bytes) override;
  void writable() override;
  void drain() override;
  bool half_closed() override;
  void check_time(uint64_t now_ns) override;
  // It waits for its client, and has done so for a while, which is longer for one that has asked
  // for something before.
  bool can_be_spared(uint64_t now_ns) const override;
  void refuse() override;
  void gone() override;

 private:
  // ExchangeOwner.
  void answered(Exchange& exchange) override;
  void holds(uint64_t bytes) override;
  bool has_room(uint64_t bytes) override { return budget_->has_room(bytes); }
  uint64_t begins_until_ns() override;
  void room() override;  // ByteBudget::Waiter
  // BodySink.
  void body_piece(const Buffer& piece) override;
  void body_ended(bool complete) override;

  void run() noexcept override;  // at the end of the turn: advance
  void schedule();
  void advance();
  void account();

  void read(ByteView bytes);
  bool full() const;
  void resume();
  void allow_body();
  void enqueue(std::shared_ptr<Exchange> exchange);
  // Answers so, behind the requests that are here, and closes.
  void fail(int status, const char* code, const std::string& message);

  void write_answers();
  void write_answer(Response response, bool with_body, bool keep_alive);
  void flush();
  void ask_body();
  void drop_body();

  bool client_takes_answers(uint64_t now_ns);
  void end_requests_if_draining();
  void check_drain(uint64_t now_ns);

  const ApiContext* context_;
  RequestMetrics* metrics_;
  const SessionLimits* limits_;
  ByteBudget* budget_;
  uint64_t held_ = 0;  // what the budget knows of

  RequestParser parser_;
  std::string unread_;  // bytes behind a full pipeline
  bool reading_paused_ = false;
  bool no_more_requests_ = false;  // after a fault, "Connection: close", or drain
  uint64_t request_began_ns_ = 0;  // 0: none is half read
  bool asked_ = false;             // for anything so far

  Pipeline pipeline_;
  std::shared_ptr<ServerSession> due_;  // itself, while it is to run
  bool has_room_ = false;               // the budget has told so since it was asked last

  // The body that is being sent; no further answer leaves before it has ended.
  std::shared_ptr<BodySource> body_;
  bool piece_asked_ = false;
  bool streamed_ = false;  // the last response had a body source
  bool body_in_chunks_ = true;

  std::string out_;       // answers of this turn
  bool blocked_ = false;  // the client does not take what we send
  uint64_t last_unsent_ = 0;

  uint64_t last_active_ns_ = 0;
  uint64_t draining_since_ns_ = 0;  // 0: it is not
};

}  // namespace grey::http

#endif  // GREY_PLUGINS_API_HTTP_SESSION_H_
