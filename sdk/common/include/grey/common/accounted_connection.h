// A pipelined connection that charges what it holds to a memory account instead of a ByteBudget.
//
// It reads a large request only after reserving memory for all of it, and disconnects a slow client
// whose memory others need.
#ifndef GREY_COMMON_ACCOUNTED_CONNECTION_H_
#define GREY_COMMON_ACCOUNTED_CONNECTION_H_

#include <cstdint>

#include "grey/common/memory_hold.h"
#include "grey/common/pipelined_connection.h"
#include "grey/glue/plugin.h"

namespace grey {

class AccountedConnection : public PipelinedConnection {
 public:
  AccountedConnection(Stream* stream, Ref<MemoryAccount> memory, Limits limits);
  ~AccountedConnection() override;

 protected:
  // The parts of the load that are charged differently.
  struct Footprint {
    uint64_t parsed_bytes = 0;    // of Load::request_bytes: payloads, which the service will copy
    uint64_t partial_bytes = 0;   // of Load::buffered_bytes: the incomplete request
    uint64_t expected_bytes = 0;  // of that request, as far as it has announced its size
    uint64_t retained_bytes = 0;  // not in the load: see ConnectionLoad
  };

  virtual Footprint footprint() const = 0;
  // There is no memory for the incomplete request. It must be refused, and the input must end.
  virtual void refuse_input() = 0;
  // Called before the client is disconnected for being slow.
  virtual void report_eviction() = 0;

  bool input_ended() const final { return !accepting() || (is_half_closed_ && !has_unread()); }

  MemoryAccount* memory() const { return memory_.get(); }
  bool input_waits_for_memory() const { return input_.is_waiting(); }
  void mark_half_closed() { is_half_closed_ = true; }
  bool is_half_closed() const { return is_half_closed_; }

 private:
  bool budget_allows_request(const Load& load) final;
  void charge_budget(const Load& load, uint64_t held_bytes) final;
  void input_parsed(bool is_complete) final;
  bool must_yield_memory(uint64_t now_ns) final;
  void take_turn();

  const Ref<MemoryAccount> memory_;
  FunctionTask turn_{[this] { take_turn(); }};
  MemoryHold input_;  // open for a large request until it is complete
  uint64_t transferred_at_check_ = 0;
  uint64_t checked_ns_ = 0;
  uint32_t slow_checks_ = 0;
  bool is_half_closed_ = false;
};

}  // namespace grey

#endif  // GREY_COMMON_ACCOUNTED_CONNECTION_H_
