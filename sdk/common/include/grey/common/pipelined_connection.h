// The protocol-independent part of a pipelined client connection: backpressure in both directions,
// memory accounting, output batching and the time limits for stalled clients and for draining.
#ifndef GREY_COMMON_PIPELINED_CONNECTION_H_
#define GREY_COMMON_PIPELINED_CONNECTION_H_

#include <cstdint>
#include <list>
#include <memory>
#include <string>
#include <string_view>

#include "grey/common/host_load.h"
#include "grey/glue/byte_budget.h"
#include "grey/glue/output_memory.h"
#include "grey/glue/plugin.h"
#include "grey/glue/server_session.h"

namespace grey {

// A subclass parses requests, runs them and encodes the responses. All calls are on its loop.
class PipelinedConnection : public ServerSession, private ByteBudget::Waiter, private Task {
 public:
  // Larger responses are sent without a copy.
  static constexpr uint64_t kCopyLimitBytes = 32 << 10;
  // A request may grow to this size even when the budget is exhausted.
  static constexpr uint64_t kSmallRequestBytes = 16 << 10;

  // Parsing pauses while either limit is reached.
  struct Limits {
    size_t requests;
    uint64_t bytes;  // of requests and responses
  };

  // `budget` outlives the connection. It is null only for an AccountedConnection.
  PipelinedConnection(Stream* stream, ByteBudget* budget, Limits limits);
  ~PipelinedConnection() override;

  void received(ByteView bytes) final;
  void writable() final;
  // The connection ends within four seconds, whatever the client does.
  void drain() final;
  void check_time(uint64_t now_ns) final;
  void gone() final;

 protected:
  struct Load {
    size_t requests = 0;           // parsed, with a response still to be sent
    uint64_t request_bytes = 0;    // of those requests and their responses
    uint64_t buffered_bytes = 0;   // held for requests that are not complete
    bool streaming = false;        // a response body is being produced
    bool own_budget = false;       // unsent output is counted against another budget
    bool streamed_output = false;  // unsent output belongs to a streamed response
  };

  virtual Load load() const = 0;
  // Consumes at most one request from the front of `bytes`. False: more input is needed.
  virtual bool parse(ByteView* bytes) = 0;
  // Starts the requests that may run, and sends the responses that are ready.
  virtual void advance() = 0;
  // Whether the connection closes once all responses are sent.
  virtual bool input_ended() const { return !accepting_; }
  // How long the client may leave a response unread.
  virtual uint64_t write_timeout_ns() const = 0;
  virtual void check_timeouts(uint64_t now_ns) = 0;
  // Called when draining begins, and whenever received bytes have been parsed after that.
  virtual void continue_drain() = 0;
  // Reading starts again after a pause.
  virtual void resuming() {}
  // How much input may wait unparsed behind a full pipeline before reading pauses.
  virtual uint64_t read_ahead_bytes() const { return 0; }
  // The client is gone, so nothing waits for the requests in flight.
  virtual void abandon_requests() = 0;
  // Whether input is still parsed and advance() called after that. The subclass must then keep
  // itself alive while it waits.
  virtual bool outlives_client() const { return false; }

  // Calls advance() later, in this loop iteration unless that is already long.
  void schedule();
  // Reports load() to the budget.
  void account();
  // Calls advance() when the budget has room for another large response.
  void wait_for_budget() { budget_->wait(this); }
  // Further input is discarded.
  void stop_accepting() { accepting_ = false; }
  void mark_active() { active_ns_ = loop()->now_ns(); }

  // Bytes appended here are sent by flush().
  std::string& output() { return output_; }
  // Flushes, and then sends `bytes` without a copy.
  void send(const Buffer& bytes);
  void flush();

  ByteBudget* budget() const { return budget_; }
  bool accepting() const { return accepting_; }
  bool blocked() const { return blocked_; }  // the client does not read its responses
  bool paused() const { return paused_; }
  bool has_unread() const { return !unread_.empty(); }
  uint64_t unsent_bytes() const { return stream() ? stream()->unsent_bytes() : 0; }
  uint64_t idle_ns(uint64_t now_ns) const { return now_ns - active_ns_; }
  bool input_has_waited() const { return input_has_waited_; }        // during parse()
  uint64_t input_received_ns() const { return input_received_ns_; }  // during parse()
  uint64_t unblocked_ns() const { return unblocked_ns_; }            // when blocked() last ended
  uint64_t draining_since_ns() const { return draining_since_ns_; }  // 0: not draining

 private:
  friend class AccountedConnection;

  struct UnreadChunk {
    std::string bytes;
    uint64_t received_ns = 0;  // of its first byte
  };

  // What AccountedConnection does differently.
  virtual bool budget_allows_request(const Load& load);
  virtual void charge_budget(const Load& load, uint64_t held_bytes);
  virtual void input_parsed(bool /*is_complete*/) {}
  virtual bool must_yield_memory(uint64_t /*now_ns*/) { return false; }
  // Stops reading and parsing, also inside a request.
  void hold_input(bool holds) { is_input_held_ = holds; }
  // Received from the client, and taken by it.
  uint64_t transferred_bytes() const { return exchanged_bytes_ - unsent_bytes(); }
  // Whether a large response is partly sent. It occupies all its memory until it is complete.
  bool is_sending_large() { return output_memory_.held_bytes(unsent_bytes()) > unsent_bytes(); }

  void room() override;
  void run() noexcept override;
  bool full();
  bool finished() const;
  bool is_running() const { return stream() || outlives_client(); }
  ByteView read(ByteView bytes, uint64_t received_ns);
  void keep(ByteView bytes);
  void resume();
  void throttle();
  bool is_stalled(uint64_t now_ns);
  void count_write(uint64_t bytes);
  void poll_output();

  ByteBudget* const budget_;
  const Limits limits_;
  const Ref<LoopLoad> loop_load_ = query_interface<LoopLoad>(loop());  // optional
  uint64_t accounted_bytes_ = 0;
  std::list<UnreadChunk> unread_;  // received behind a full pipeline
  uint64_t unread_bytes_ = 0;
  std::string output_;
  OutputMemory output_memory_;
  FunctionTask output_poll_{[this] { account(); }};
  Ref<Timer> output_poll_timer_;
  std::shared_ptr<ServerSession> scheduled_;  // itself, until run()
  uint64_t scheduled_ns_ = 0;                 // the loop's time, which identifies an iteration
  uint32_t runs_ = 0;                         // in that iteration
  bool accepting_ = true;
  bool paused_ = false;
  bool blocked_ = false;
  bool woken_by_budget_ = false;
  bool input_has_waited_ = false;
  bool is_input_held_ = false;
  uint64_t exchanged_bytes_ = 0;  // received or written
  uint64_t last_unsent_bytes_ = 0;
  uint64_t active_ns_;
  uint64_t input_received_ns_ = 0;
  uint64_t unblocked_ns_ = 0;
  uint64_t draining_since_ns_ = 0;
};

}  // namespace grey

#endif  // GREY_COMMON_PIPELINED_CONNECTION_H_
