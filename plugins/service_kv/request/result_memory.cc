#include "request/result_memory.h"

#include <algorithm>
#include <utility>

#include "request/internal_calls.h"

namespace grey::kv {
namespace {

constexpr uint64_t kSmallestAllowanceBytes = 512;
// The nth unreserved read in flight gets 1/n of this part of the budget. The harmonic series stays
// below 12 for as many reads as a loop admits, so together they get less than half of the budget.
constexpr uint64_t kAllowanceDivisor = 24;

}  // namespace

void ResultMemory::open(LoopResults* loop, MemoryAccount* account) {
  loop_ = loop;
  account ? hold_.open(account, ClaimKind::ordered) : hold_.open(loop->shared_account.get());
}

uint64_t ResultMemory::first_allowance(uint32_t reads) {
  end_attempt();
  const uint64_t rank = loop_->unreserved_reads + reads;
  const uint64_t share =
      std::max(loop_->budget->limit() / (kAllowanceDivisor * rank), kSmallestAllowanceBytes);
  const uint64_t expected = expected_bytes();
  if (expected > share && reserve_spare(expected * reads)) return expected;
  loop_->unreserved_reads += unreserved_reads_ = reads;
  return share;
}

uint64_t ResultMemory::expected_bytes() const {
  return hold_.account()->recent_result_bytes() * 9 / 8;
}

bool ResultMemory::reserve_spare(uint64_t bytes) {
  return loop_->budget->traffic_bytes() + bytes <= max_bytes() && keep(bytes);
}

bool ResultMemory::keep_or_buffer(uint64_t bytes) {
  constexpr uint64_t kBufferedResultBytes = 64 << 10;
  if (keep_written(bytes)) return true;
  return bytes <= kBufferedResultBytes && hold_.account()->may_buffer() != 0;
}

void ResultMemory::trim(uint64_t bytes) {
  if (bytes < hold_.bytes()) hold_.resize(bytes);
}

// A client's own account may have been paused, so there the wait does not count against the
// deadline.
void ResultMemory::reserve(uint64_t bytes, uint64_t* deadline_ns, std::function<void(bool)> done) {
  end_attempt();
  const uint64_t left_ns = *deadline_ns - std::min(*deadline_ns, loop_->loop->now_ns());
  auto decided = [this, left_ns, deadline_ns, done = std::move(done),
                  ended = loop_->calls->delay_drain()](bool granted) {
    const uint64_t now_ns = loop_->loop->now_ns();
    if (hold_.account() != loop_->shared_account.get()) *deadline_ns = now_ns + left_ns;
    done(granted && now_ns < *deadline_ns && !loop_->calls->stopping());
    ended();
  };
  hold_.wait(bytes, left_ns, std::move(decided));
}

void ResultMemory::end_attempt() {
  if (unreserved_reads_ != 0) loop_->unreserved_reads -= std::exchange(unreserved_reads_, 0);
}

}  // namespace grey::kv
