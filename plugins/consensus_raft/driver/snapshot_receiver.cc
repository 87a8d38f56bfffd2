#include "driver/snapshot_receiver.h"

#include <algorithm>
#include <cassert>
#include <utility>

#include "grey/glue/crc32c.h"
#include "grey/glue/mark.h"

namespace grey::raft {
namespace {

constexpr uint64_t kAskEngineBusyNs = 500'000'000;
constexpr uint64_t kApplyingNs = 2'000'000'000;  // for what is being applied to come to an end
constexpr uint64_t kEngineBusyNs = 10'000'000;   // before an engine that was busy is asked again

// Nobody's view and turn are held until an engine has room again: the leader tries now and then.
SnapshotOutcome outcome_of(Status status) {
  const bool later = status.code == StatusCode::no_space || status.code == StatusCode::busy;
  return later ? SnapshotOutcome::busy : SnapshotOutcome::failed;
}

}  // namespace

SnapshotReceiver::SnapshotReceiver(SnapshotOwner* owner, ReplicaId leader, LogPosition snapshot)
    : owner_(owner),
      leader_(leader),
      snapshot_(snapshot),
      slot_(&owner->group_host()->snapshot_limits(), SnapshotDirection::receiving,
            owner->number()) {}

void SnapshotReceiver::start() {
  heard_ns_ = now();
  if (!slot_.take()) {
    GREY_MARK("snapshot: the receiver has no slot free");
    return end(SnapshotOutcome::busy);
  }
  ask();
}

// For whatever is missing next.
void SnapshotReceiver::ask() {
  ask_at_ns_ = now() + kAskEngineBusyNs;
  owner_->wake_at(ask_at_ns_);
  if (state_ == State::resuming) return fetch(SnapshotFetchMode::resume);
  if (state_ == State::receiving) return fetch(SnapshotFetchMode::again);
  (void)owner_->send_snapshot_message(leader_, snapshot_, SnapshotAccept{});
}

void SnapshotReceiver::fetch(SnapshotFetchMode mode) {
  const bool goes_on = mode == SnapshotFetchMode::more;
  const uint64_t limit = written_ + owner_->group_host()->options().snapshot_window;
  // One that is lost is repeated by ask().
  (void)owner_->send_snapshot_message(
      leader_, snapshot_,
      SnapshotFetch{mode, goes_on ? written_ : received_, limit, checksum_, view_of(cursor_)});
}

void SnapshotReceiver::on_header(const SnapshotHeader& header) {
  if (state_ != State::asking) return;
  heard_ns_ = now();
  if (header.meta.position != snapshot_) return end(SnapshotOutcome::failed);
  state_ = State::waiting;
  header_ = header;
  owner_->applier().pause();
  begin();
}

// Entries that are being applied finish first: on_time comes back here.
void SnapshotReceiver::begin() {
  if (state_ != State::waiting || !owner_->applier().idle() || now() < begin_at_ns_) return;
  begin_at_ns_ = 0;
  ByteWriter label;
  put_snapshot_header(header_, &label);
  SnapshotWriter* writer = nullptr;
  const AppliedState state{snapshot_.index.value(), snapshot_.term.value()};
  const Status status = owner_->state_machine()->begin_install(state, label.view(), &writer);
  if (status.code == StatusCode::busy) {
    begin_at_ns_ = now() + kEngineBusyNs;
    return;
  }
  if (!status.ok() || !writer) return end(outcome_of(status));
  writer_ = Ref<SnapshotWriter>::adopt(writer);
  state_ = State::resuming;
  SnapshotProgress progress{};
  writer_->progress(&progress);
  received_ = written_ = progress.offset;
  checksum_ = progress.checksum;
  cursor_ = string_of(progress.cursor);
  if (received_ != 0) {
    GREY_MARK("snapshot: resumed where the receiver stood");
    log_line(owner_->group_host()->host(), LogLevel::info, owner_->group_name(),
             ": resuming the snapshot of index ", state.index, " at byte ", received_);
  }
  ask();
}

void SnapshotReceiver::on_chunk(const SnapshotChunk& chunk, const Buffer& frame) {
  if (state_ != State::resuming && state_ != State::receiving) return;
  heard_ns_ = now();
  if (chunk.offset > received_) {
    GREY_MARK("snapshot: a chunk is missing");
    // One was lost. Asked for at once, but not again for each that follows.
    if (std::exchange(missed_, received_) != received_) ask();
    return;
  }
  if (chunk.offset < received_) {
    GREY_MARK("snapshot: a chunk for the second time");
    return;
  }
  const uint64_t room = 2 * owner_->group_host()->options().snapshot_window;
  if (!chunks_.empty() && received_ - written_ + chunk.bytes.size > room) return;
  if (crc32c(chunk.bytes, checksum_) != chunk.checksum) {
    log_line(owner_->group_host()->host(), LogLevel::warning, owner_->group_name(),
             ": snapshot checksum mismatch at byte ", received_);
    return stop();
  }
  assert(chunk.bytes.data >= frame.data() &&
         chunk.bytes.data + chunk.bytes.size <= frame.data() + frame.size());
  state_ = chunk.last ? State::received : State::receiving;
  checksum_ = chunk.checksum;
  received_ += chunk.bytes.size;
  chunks_.push_back({chunk.bytes, frame, checksum_, chunk.last});
  observe(owner_->group_host()->metrics().snapshot_received_bytes,
          static_cast<double>(chunk.bytes.size));
  ask_at_ns_ = now() + kAskEngineBusyNs;
  write_next();
}

void SnapshotReceiver::write_next() {
  if (busy() || chunks_.empty() || state_ == State::ended || now() < write_at_ns_) return;
  Chunk& chunk = chunks_.front();
  write_at_ns_ = owner_->group_host()->snapshot_limits().reserve(
      SnapshotDirection::receiving, chunk.bytes.size, now(), &chunk.reservation);
  if (now() < write_at_ns_) return owner_->wake_at(write_at_ns_);
  self_ = shared_from_this();
  writer_->write(chunk.bytes, chunk.checksum, this);
}

void SnapshotReceiver::complete(Status status) noexcept {
  const std::shared_ptr<SnapshotReceiver> self = std::move(self_);
  const bool retried = status.code == StatusCode::busy && state_ != State::committing;
  if (!status.ok() && !retried && owner_->state_is_corrupt()) {
    log_line(owner_->group_host()->host(), LogLevel::warning, owner_->group_name(),
             ": cannot store the replacement of the corrupt replica: ", describe(status));
  }
  if (state_ == State::committing) {
    writer_ = {};
    if (!status.ok() && status.code != StatusCode::busy) owner_->install_failed(status);
    if (!status.ok()) return end(outcome_of(status));
    state_ = State::installed;
    return owner_->installed(header_.meta);
  }
  const bool stopped = state_ == State::ended;
  if (!stopped && status.code == StatusCode::busy) {
    write_at_ns_ = now() + kEngineBusyNs;
    return owner_->wake_at(write_at_ns_);
  }
  if (stopped || !status.ok()) return end(outcome_of(status));
  heard_ns_ = now();
  written_ += chunks_.front().bytes.size;
  const bool last = chunks_.front().last;
  chunks_.pop_front();
  if (last) return commit();
  fetch(SnapshotFetchMode::more);
  write_next();
}

void SnapshotReceiver::commit() {
  if (!owner_->may_install(snapshot_)) {
    GREY_MARK("snapshot: all chunks came, too late to be installed");
    return end(SnapshotOutcome::failed);
  }
  state_ = State::committing;
  self_ = shared_from_this();
  writer_->commit(this);
}

void SnapshotReceiver::stop() {
  if (committing() || (state_ == State::ended && !busy())) return;
  state_ = State::ended;
  if (!busy()) end(SnapshotOutcome::failed);
}

void SnapshotReceiver::end(SnapshotOutcome outcome) {
  assert(!busy());  // what it works on would come back to another receiver
  const std::shared_ptr<SnapshotReceiver> self = shared_from_this();
  const bool begun = state_ == State::committing;
  state_ = State::ended;
  outcome_ = outcome;
  writer_ = {};
  slot_.give_back();
  owner_->receiver_ended(begun);
}

void SnapshotReceiver::on_time() {
  if (state_ == State::ended || committing()) return;
  if (state_ == State::waiting) {
    const std::shared_ptr<SnapshotReceiver> self = shared_from_this();
    begin();
    if (state_ != State::waiting || now() - heard_ns_ < kApplyingNs) return;
    return end(SnapshotOutcome::busy);
  }
  write_next();
  if (busy() || state_ == State::received) return;
  if (chunks_.empty() && now() - heard_ns_ >= silence_ns()) {
    GREY_MARK("snapshot: the receiver gives up a silent sender");
    return end(SnapshotOutcome::failed);
  }
  if (now() >= ask_at_ns_) ask();
}

uint64_t SnapshotReceiver::next_deadline_ns() const {
  if (state_ == State::ended || committing() || busy()) return UINT64_MAX;
  if (!chunks_.empty()) return write_at_ns_;
  if (state_ == State::received) return UINT64_MAX;
  if (state_ == State::waiting) {  // or with the step that ends it
    return begin_at_ns_ != 0 ? begin_at_ns_ : heard_ns_ + kApplyingNs;
  }
  return std::min(ask_at_ns_, heard_ns_ + silence_ns());
}

}  // namespace grey::raft
