#include "txn/atomic_read.h"

#include <algorithm>

#include "request/txn_read.h"

namespace grey::kv {
namespace {

constexpr uint32_t kReadAttempts = 3;
// For values that grow between two attempts.
constexpr uint64_t kMarginDivisor = 16;
constexpr uint64_t kEncodedOutcomeBytes = 64;

}  // namespace

void AtomicRead::start() {
  const uint64_t allowance =
      settings_->memory->first_allowance(static_cast<uint32_t>(replies_.size()));
  sizes_.assign(replies_.size(), {allowance, plan_->result_bytes()});
  ask(false);
}

void AtomicRead::ask(bool validate) {
  router_->resolver()->send_resolves();
  missing_ = replies_.size();
  changed_ = lacks_memory_ = false;
  reply_bytes_ = 0;
  for (size_t i = 0; i < replies_.size(); ++i) {
    const TxnPlan::Part& part = plan_->parts()[i];
    const TxnReadRequest request{part.program, sizes_[i].max_result, validate, replies_[i].revision,
                                 replies_[i].valid_until};
    router_->calls()->call({OperationKind::txn_read, part.group, encode_txn_read(request),
                            settings_->deadline_ns, false, sizes_[i].allowed},
                           [self = shared_from_this(), i, validate](const Operation& answer) {
                             self->settings_->steps->add(answer.group, answer.timeline);
                             self->replied(i, validate, answer);
                           });
  }
}

void AtomicRead::replied(size_t part, bool validated, const Operation& answer) {
  PartReply reply;
  const bool is_withheld = answer.code == kResultWithheld;
  if (!is_withheld && !reply.take(answer)) {
    error_ = {answer.code == KvCode::ok ? KvCode::internal : answer.code, answer.message};
  } else if (!validated) {
    sizes_[part].seen = is_withheld ? answer.read().withheld_bytes : reply.bytes.size();
    reply_bytes_ += sizes_[part].seen;
    lacks_memory_ = lacks_memory_ || is_withheld || !settings_->memory->keep(reply_bytes_);
  }
  changed_ = changed_ || reply.state == TxnState::changed;
  untracked_ = untracked_ || reply.state == TxnState::untracked;
  if (!validated) replies_[part] = lacks_memory_ ? PartReply{} : std::move(reply);
  if (--missing_ == 0) round_ended(validated);
}

void AtomicRead::round_ended(bool validated) {
  if (error_) return done_(error_);
  if (untracked_) return done_(std::nullopt);
  if (lacks_memory_) return read_with_reservation();
  if (changed_) return ++failed_attempts_ < kReadAttempts ? ask(false) : done_(std::nullopt);
  const bool atomic = replies_.size() == 1 && replies_.front().state == TxnState::read_atomically;
  if (!validated && !atomic) return ask(true);
  done_(plan_->merge(std::ranges::all_of(replies_, &PartReply::holds), replies_));
}

// Values beyond what one request may hold are left out, like those beyond a shard's limit.
void AtomicRead::read_with_reservation() {
  ResultMemory* memory = settings_->memory;
  std::ranges::fill(replies_, PartReply{});
  memory->trim(0);
  uint64_t left = memory->max_bytes();
  uint64_t total =
      (plan_->txn().then.size() + plan_->txn().otherwise.size()) * kEncodedOutcomeBytes;
  for (PartSize& size : sizes_) {
    if (size.seen > left)
      size.max_result = static_cast<uint32_t>(std::min<uint64_t>(size.max_result, left));
    // Each of the two branches may return `max_result`.
    const uint64_t bytes = std::min(size.seen, uint64_t{2} * size.max_result);
    left -= std::min(left, bytes);
    size.allowed = bytes + bytes / kMarginDivisor;
    total += size.allowed;
  }
  memory->reserve(total, &settings_->deadline_ns, [self = shared_from_this()](bool granted) {
    granted ? self->ask(false) : self->done_(TxnAnswer{KvCode::busy, kNoResultMemory});
  });
}

}  // namespace grey::kv
