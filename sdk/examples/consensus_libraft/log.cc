#include "log.h"

namespace libraft {

Log::Log(Context* context, StoredLog stored)
    : context_(context),
      state_(std::move(stored.state)),
      entries_(std::move(stored.entries)),
      file_(std::move(stored.file)),
      batched_index_(last().index) {
  for (const Entry& each : entries_) bytes_ += each.bytes();
}

void Log::set_members(Members members) {
  state_.members = std::move(members);
  rewrite_ = true;
  ++version_;
}

void Log::set_vote(uint64_t term, uint32_t vote) {
  assert(term > state_.term || (term == state_.term && (state_.vote == 0 || state_.vote == vote)));
  state_.term = term;
  state_.vote = vote;
  ++version_;
}

void Log::append(uint64_t term, uint64_t timestamp_ms, grey::Buffer payload) {
  entries_.push_back({{last().index + 1, term, timestamp_ms}, std::move(payload)});
  bytes_ += entries_.back().bytes();
  ++version_;
}

void Log::truncate_from(uint64_t index) {
  assert(index > base().index);
  for (; last().index >= index; entries_.pop_back()) bytes_ -= entries_.back().bytes();
  batched_index_ = std::min(batched_index_, last().index);
  synced_index_ = std::min(synced_index_, last().index);
}

void Log::compact(const Position& through) {
  if (through.index <= base().index) return;
  if (!has(through.index, through.term)) truncate_from(base().index + 1);
  for (; !entries_.empty() && entries_.front().at.index <= through.index; entries_.pop_front()) {
    bytes_ -= entries_.front().bytes();
  }
  state_.base = through;
  rewrite_ = true;
  ++version_;
}

void Log::write() {
  if (writing_ || synced_version_ == version_ || context_->now_ns() < retry_ns_) return;
  if (!batch_) {
    const auto skipped = static_cast<ptrdiff_t>(rewrite_ ? 0 : batched_index_ - base().index);
    batch_ = Batch{state_, {entries_.begin() + skipped, entries_.end()}, rewrite_, version_};
    batched_index_ = last().index;
    rewrite_ = false;
  }
  // If the worker queue is full, the next tick tries again.
  writing_ = grey::submit(context_->host->workers(), [this] {
    const Status status = batch_->rewrite ? file_.rewrite(batch_->state, batch_->entries)
                                          : file_.append(batch_->state, batch_->entries);
    grey::post(context_->loop, [this, status] { written(status); });
  });
}

void Log::written(Status status) {
  writing_ = false;
  disk_full_ = status.code == StatusCode::no_space;
  if (status.ok()) {
    synced_version_ = batch_->version;
    synced_index_ = batched_index_;
    batch_.reset();
  } else if (disk_full_) {
    retry_ns_ = context_->now_ns() + kRetryNs;
  } else {
    context_->fail("cannot write the log", status);
  }
  context_->wake();
}

}  // namespace libraft
