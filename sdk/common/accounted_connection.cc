#include "grey/common/accounted_connection.h"

#include <algorithm>
#include <utility>

namespace grey {
namespace {

constexpr uint64_t kInputWaitNs = 10'000'000'000;
// A client is slow if it transfers less than a byte in this time, which is 250 kB/s.
constexpr uint64_t kSlowByteNs = 4000;
constexpr uint32_t kSlowChecks = 2;

}  // namespace

AccountedConnection::AccountedConnection(Stream* stream, Ref<MemoryAccount> memory, Limits limits)
    : PipelinedConnection(stream, nullptr, limits), memory_(std::move(memory)) {}

// Requests in the service may keep the account alive.
AccountedConnection::~AccountedConnection() {
  const ConnectionLoad nothing;
  memory_->report(&nothing);
  memory_->disconnect();
}

bool AccountedConnection::budget_allows_request(const Load& load) {
  Task* waiter = stream() && draining_since_ns() == 0 ? &turn_ : nullptr;
  return memory_->may_pipeline(static_cast<uint32_t>(load.requests), waiter) != 0;
}

void AccountedConnection::take_turn() {
  const auto self = shared_from_this();
  resume();
  account();
  schedule();
}

void AccountedConnection::charge_budget(const Load& load, uint64_t held_bytes) {
  if (!stream()) memory_->disconnect();
  if (input_.account() && (!accepting() || !stream())) {
    input_.close();
    hold_input(false);
  }
  const Footprint parts = footprint();
  const uint64_t reserved = std::min(input_.bytes(), parts.partial_bytes);
  const ConnectionLoad total{held_bytes + (kCopiesOfRequest - 1) * parts.parsed_bytes - reserved,
                             load.request_bytes - parts.parsed_bytes,
                             parts.retained_bytes,
                             static_cast<uint32_t>(load.requests),
                             blocked() ? 1U : 0U,
                             is_half_closed_ ? 1U : 0U};
  memory_->report(&total);
}

void AccountedConnection::input_parsed(bool is_complete) {
  if (is_complete && !input_.account()) return;
  if (is_complete) {
    account();  // first, so that no other client takes the memory in between
    return input_.close();
  }
  const uint64_t expected = footprint().expected_bytes;
  if (!accepting() || !stream() || expected <= kSmallRequestBytes) return;
  if (!input_.account()) input_.open(memory_.get());
  if (kCopiesOfRequest * expected <= input_.bytes()) return;
  // A request that grows in pieces would otherwise queue again for each.
  const uint64_t wanted = std::max(kCopiesOfRequest * expected, input_.bytes() * 5 / 4);
  if (input_.try_resize(wanted)) return;
  hold_input(true);
  input_.wait(wanted, kInputWaitNs, [this](bool granted) {
    if (!granted) refuse_input();
    mark_active();
    resuming();
    hold_input(false);
    schedule();
  });
}

bool AccountedConnection::must_yield_memory(uint64_t now_ns) {
  const uint64_t transferred = transferred_bytes();
  const uint64_t progress = transferred - std::exchange(transferred_at_check_, transferred);
  const uint64_t elapsed_ns = now_ns - std::exchange(checked_ns_, now_ns);
  // A streamed response holds one piece, and has its own timeout.
  const bool is_streamed = load().streaming || load().streamed_output;
  const bool awaits_reading = (blocked() || is_sending_large()) && !is_streamed;
  const bool waits_for_client =
      awaits_reading || (input_.bytes() != 0 && !paused() && !has_unread());
  slow_checks_ = waits_for_client && progress < elapsed_ns / kSlowByteNs ? slow_checks_ + 1 : 0;
  if (slow_checks_ < kSlowChecks || memory_->starves_others() == 0) return false;
  report_eviction();
  return true;
}

}  // namespace grey
