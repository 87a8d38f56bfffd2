#include "txn/atomic_read.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "request/txn_read.h"

namespace grey::kv {
namespace {

constexpr uint32_t kReadAttempts = 3;
// For values that grow between two attempts.
constexpr uint64_t kMarginDivisor = 16;
constexpr uint64_t kEncodedOutcomeBytes = 64;

// The sizes are in bytes, of one shard's reply.
struct PartRead {
  uint64_t allowed = 0;
  uint32_t max_result = 0;
  uint64_t seen = 0;
  Async<> running;
};

// One read of every shard. A round that validates keeps the replies of the round before it.
struct ReadRound {
  bool validates = false;
  uint64_t reply_bytes = 0;
  bool lacks_memory = false;
  bool changed = false;
  bool untracked = false;
  Refusal error = {};
};

Async<> read_txn_part(TxnJob* job, size_t index, PartRead* read, ReadRound* round) {
  const TxnPlan::Part& part = job->plan->parts()[index];
  PartReply& kept = job->replies[index];
  Buffer request = encode_txn_read(
      {part.program, read->max_result, round->validates, kept.revision, kept.valid_until});
  InternalCall call{OperationKind::txn_read, part.group, std::move(request),
                    job->settings.deadline_ns};
  call.allowance_bytes = read->allowed;
  const ShardReply answer = co_await job->router->calls()->ask_shard(std::move(call));
  job->steps.add(answer->group, answer->timeline);

  PartReply reply;
  const bool is_withheld = answer->code == kResultWithheld;
  if (!is_withheld && !reply.take(*answer)) {
    round->error = {answer->code == KvCode::ok ? KvCode::internal : answer->code, answer->message};
  } else if (!round->validates) {
    read->seen = is_withheld ? answer->read().withheld_bytes : reply.bytes.size();
    round->reply_bytes += read->seen;
    round->lacks_memory =
        round->lacks_memory || is_withheld || !job->memory.keep(round->reply_bytes);
  }
  round->changed |= reply.state == TxnState::changed;
  round->untracked |= reply.state == TxnState::untracked;
  if (!round->validates) kept = round->lacks_memory ? PartReply{} : std::move(reply);
}

// Returns the bytes to reserve. Values beyond what one request may hold are left out, like those
// beyond a shard's limit.
uint64_t allow_seen_sizes(const TxnJob& job, std::vector<PartRead>* parts) {
  uint64_t left = job.memory.max_bytes();
  uint64_t total =
      (job.plan->txn().then.size() + job.plan->txn().otherwise.size()) * kEncodedOutcomeBytes;
  for (PartRead& part : *parts) {
    if (part.seen > left)
      part.max_result = static_cast<uint32_t>(std::min<uint64_t>(part.max_result, left));
    // Each of the two branches may return `max_result`.
    const uint64_t bytes = std::min(part.seen, uint64_t{2} * part.max_result);
    left -= std::min(left, bytes);
    part.allowed = bytes + bytes / kMarginDivisor;
    total += part.allowed;
  }
  return total;
}

}  // namespace

Async<std::optional<TxnAnswer>> read_atomically(TxnJob* job) {
  std::vector<PartRead> parts(job->plan->parts().size());
  std::vector<PartReply>& replies = job->replies;
  replies = std::vector<PartReply>(parts.size());
  const uint64_t allowance = job->memory.first_allowance(static_cast<uint32_t>(parts.size()));
  for (PartRead& part : parts) {
    part.allowed = allowance;
    part.max_result = job->plan->result_bytes();
  }
  bool validates_next = false;
  for (uint32_t failed_attempts = 0; failed_attempts < kReadAttempts;) {
    ReadRound round{std::exchange(validates_next, false)};
    job->router->resolver()->send_resolves();
    for (size_t i = 0; i < parts.size(); ++i) {
      parts[i].running = read_txn_part(job, i, &parts[i], &round);
    }
    for (PartRead& part : parts) co_await part.running;
    if (round.error.code != KvCode::ok) co_return TxnAnswer{round.error.code, round.error.message};
    if (round.untracked) break;

    const bool atomic = replies.size() == 1 && replies.front().state == TxnState::read_atomically;
    if (round.lacks_memory) {
      std::ranges::fill(replies, PartReply{});
      job->memory.trim(0);
      Awaited<bool> granted;
      job->memory.reserve(allow_seen_sizes(*job, &parts), &job->settings.deadline_ns,
                          granted.callback());
      if (!co_await granted) co_return TxnAnswer{KvCode::busy, kNoResultMemory};
    } else if (round.changed) {
      ++failed_attempts;
    } else if (!round.validates && !atomic) {
      validates_next = true;
    } else {
      co_return job->plan->merge(std::ranges::all_of(replies, &PartReply::holds), replies);
    }
  }
  co_return std::nullopt;
}

}  // namespace grey::kv
