// One client connection: reads requests, has them answered, writes the answers in order.
//
// Pipelined requests run at the same time unless they touch the same key; what a client may have
// under way, queued or half-sent is bounded.
#ifndef GREY_PLUGINS_API_HTTP_SESSION_H_
#define GREY_PLUGINS_API_HTTP_SESSION_H_

#include <memory>
#include <optional>
#include <string>

#include "connection_identity.h"
#include "connection_reserve.h"
#include "exchange.h"
#include "grey/common/accounted_connection.h"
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
class Session final : public AccountedConnection, private ExchangeOwner, private BodySink {
 public:
  // Without a `reserve`, which is that of the stream's loop, refuse() responds at once.
  Session(const ApiContext* context, RequestMetrics* metrics, const SessionLimits* limits,
          Ref<MemoryAccount> account, Stream* stream, ConnectionReserve* reserve = nullptr);
  ~Session() override;

  bool half_closed() override;
  // It waits for its client, and has done so for a while, which is longer for one that has asked
  // for something before.
  bool can_be_spared(uint64_t now_ns) const override;
  // Moves the connection to the reserve.
  void refuse() override;

 private:
  // PipelinedConnection.
  Load load() const override;
  bool parse(ByteView* bytes) override;
  void advance() override;
  uint64_t write_timeout_ns() const override;
  void check_timeouts(uint64_t now_ns) override;
  void continue_drain() override;
  void resuming() override;
  uint64_t read_ahead_bytes() const override;
  void abandon_requests() override;
  // AccountedConnection.
  Footprint footprint() const override;
  void refuse_input() override;
  void report_eviction() override;
  // ExchangeOwner.
  void answered(Exchange& exchange) override;
  void holds(uint64_t bytes) override;
  bool has_room(uint64_t bytes) override { return memory()->may_keep(bytes) != 0; }
  uint64_t begins_until_ns() override;
  bool sheds(const Exchange& exchange) override;
  // BodySink.
  void body_piece(const Buffer& piece) override;
  void body_ended(bool complete) override;
  void ask_again() override;
  uint64_t backlog_bytes() const override { return unsent_bytes(); }

  bool is_reserved() const { return reserve_deadline_ns_ != 0; }
  bool reserve_serves(const Request& head);
  void leave_reserve();
  void turn_away(const std::optional<EventSourceClient>& event_source = {});

  void allow_body();
  void end_input();
  void enqueue(std::shared_ptr<Exchange> exchange);
  // Answers so, behind the requests that are here, and closes.
  void fail(int status, const char* code, const std::string& message);

  void write_answers();
  void write_answer(Response response, bool with_body, bool keep_alive);
  void ask_body();
  void drop_body();
  void check_drain(uint64_t now_ns);

  const ApiContext* context_;
  RequestMetrics* metrics_;
  const SessionLimits* limits_;
  ConnectionReserve* reserve_;
  uint64_t reserve_deadline_ns_ = 0;       // for the request; 0: within max_connections
  std::optional<RouteClass> route_class_;  // of a reserved connection's request

  ConnectionIdentity identity_{context_, memory()};
  RequestParser parser_;
  uint64_t request_began_ns_ = 0;  // 0: none is half read
  bool asked_ = false;             // for anything so far
  Pipeline pipeline_;
  std::shared_ptr<Exchange> endless_;  // the last request, if it is a watch

  // The body that is being sent; no further answer leaves before it has ended.
  std::shared_ptr<BodySource> body_;
  bool piece_asked_ = false;
  bool streamed_ = false;  // the last response had a body source
  bool body_in_chunks_ = true;
};

}  // namespace grey::http

#endif  // GREY_PLUGINS_API_HTTP_SESSION_H_
