#include "driver/snapshot_sender.h"

#include <algorithm>
#include <utility>

#include "grey/glue/crc32c.h"
#include "grey/glue/mark.h"

namespace grey::raft {
namespace {

constexpr uint64_t kOfferAgainNs = 500'000'000;
// The follower's last messages may be lost with a link. It responds to an offer that it has already
// installed with its position, and ignores one that it is still receiving.
constexpr uint64_t kRemindNs = 2'000'000'000;
constexpr uint64_t kTurnNs = 100'000'000;     // between two looks whether it is its turn
constexpr uint64_t kBusyNs = 1'000'000'000;   // before a follower that is busy is offered it again
constexpr uint64_t kFullLinkNs = 10'000'000;  // before that, or a busy engine, is tried again
// An engine may take some seconds to free space. After that, the disk is likely to stay full.
constexpr uint32_t kQuickRetries = 30;
constexpr uint64_t kSlowRetryNs = 10'000'000'000;

}  // namespace

SnapshotSender::SnapshotSender(SnapshotOwner* owner, ReplicaId peer)
    : owner_(owner),
      peer_(peer),
      slot_(&owner->group_host()->snapshot_limits(), SnapshotDirection::sending, owner->number()) {}

std::optional<LogIndex> SnapshotSender::index() const {
  if (!reader_ || ended()) return std::nullopt;
  return meta_.position.index;
}

void SnapshotSender::start() {
  if (state_ == State::queued) return on_time();
  if (state_ == State::offered || state_ == State::sending) offer();
}

void SnapshotSender::offer() {
  state_ = State::offered;
  heard_ns_ = offered_ns_ = now();
  owner_->offer_snapshot(peer_, meta_.position);
}

void SnapshotSender::open_view() {
  if (owner_->state_is_corrupt()) {
    try_at_ns_ = now() + kBusyNs;
    return;
  }
  if (!slot_.take()) {
    GREY_MARK("snapshot: the sender has no slot free");
    try_at_ns_ = now() + kTurnNs;
    return;
  }
  SnapshotReader* reader = nullptr;
  const Status status = owner_->state_machine()->open_snapshot(&reader);
  if (status.code == StatusCode::busy) {
    slot_.give_back();
    try_at_ns_ = now() + kTurnNs;
    return;
  }
  if (!status.ok() || !reader) return end(false);
  reader_ = Ref<SnapshotReader>::adopt(reader);
  const AppliedState state = reader_->state();
  meta_ = owner_->snapshot_meta({Term(state.term), LogIndex(state.index)});
  const bool first = view_ == 0;
  view_ = owner_->group_host()->host()->random()->next() | 1;
  marks_.assign(1, {0, 0});
  if (first) {
    log_line(owner_->group_host()->host(), LogLevel::info, owner_->group_name(), ": ",
             owner_->peer_name(peer_), " needs a snapshot; offering index ", state.index);
  }
  offer();
}

// To the end of the queue; the view is not kept for it, nor what was read of it.
void SnapshotSender::wait_again() {
  limit_ = 0;
  state_ = State::leaving;
  if (busy()) return;  // the answer leads here again
  state_ = State::queued;
  // A follower without space refuses only after it has received data, so each attempt is costly.
  const bool backs_off = read_offset_ != 0 && ++refusals_ > kQuickRetries;
  reader_ = {};
  seek_.reset();
  chunks_.clear();
  next_ = 0;
  read_offset_ = 0;
  checksum_ = 0;
  read_all_ = false;
  read_at_ns_ = 0;
  slot_.give_back();
  try_at_ns_ = now() + (backs_off ? kSlowRetryNs : kBusyNs);
  owner_->wake_at(try_at_ns_);
}

// Whether the follower may be answered about this one.
bool SnapshotSender::answers(LogPosition snapshot) const {
  return (state_ == State::offered || state_ == State::sending) && snapshot == meta_.position;
}

void SnapshotSender::on_accept(LogPosition snapshot) {
  if (!answers(snapshot)) return;
  state_ = State::sending;
  heard_ns_ = now();
  (void)owner_->send_snapshot_message(peer_, meta_.position, SnapshotHeader{view_, meta_});
}

void SnapshotSender::on_fetch(LogPosition snapshot, const SnapshotFetch& fetch) {
  if (!answers(snapshot)) return;
  state_ = State::sending;
  heard_ns_ = now();
  bool known = true;
  if (fetch.mode == SnapshotFetchMode::again) {
    GREY_MARK("snapshot: chunks sent again");
    known = rewind(fetch.offset);
  }
  if (fetch.mode == SnapshotFetchMode::resume) known = resume(fetch);
  if (!known) GREY_MARK("snapshot: the receiver stands where this view never was");
  // The follower is at a place that this view was never sent to: a new one, from the beginning.
  if (!known) return give_up();
  while (next_ > 0 && !chunks_.front().last && chunks_.front().end() <= fetch.offset) {
    chunks_.pop_front();
    --next_;
  }
  const bool goes_on = fetch.mode == SnapshotFetchMode::more;
  limit_ = goes_on ? std::max(limit_, fetch.limit) : fetch.limit;
  pump();
}

// The chunk at `offset` is the next one to be sent. False when it is neither at hand nor read next.
bool SnapshotSender::rewind(uint64_t offset) {
  const auto found = std::find_if(chunks_.begin(), chunks_.end(),
                                  [offset](const Chunk& one) { return one.offset == offset; });
  if (found == chunks_.end() && (read_all_ || offset != read_offset_)) return false;
  next_ = static_cast<size_t>(found - chunks_.begin());
  return true;
}

// Reads on from where the follower stands, if that is a place to which this view was sent before.
bool SnapshotSender::resume(const SnapshotFetch& fetch) {
  const auto mark =
      std::lower_bound(marks_.begin(), marks_.end(), fetch.offset,
                       [](const Mark& one, uint64_t offset) { return one.offset < offset; });
  if (mark == marks_.end() || mark->offset != fetch.offset || mark->checksum != fetch.checksum) {
    return false;
  }
  if (rewind(fetch.offset)) return true;
  marks_.erase(mark + 1, marks_.end());
  chunks_.clear();
  next_ = 0;
  read_offset_ = fetch.offset;
  checksum_ = fetch.checksum;
  read_all_ = false;
  if (busy()) {
    seek_ = string_of(fetch.cursor);
    return true;
  }
  return reader_->seek(fetch.cursor).ok();
}

bool SnapshotSender::wanted() const {
  return next_ < chunks_.size() && chunks_[next_].offset < limit_;
}

void SnapshotSender::pump() {
  while (!ended() && wanted() && send_next()) {
  }
  const bool reads = !busy() && !read_all_ && read_offset_ < limit_ && now() >= read_at_ns_;
  if (!ended() && reader_ && reads) read_next();
}

// False when it may not leave yet.
bool SnapshotSender::send_next() {
  GroupHost* host = owner_->group_host();
  Chunk& chunk = chunks_[next_];
  if (chunk.reservation.generation == 0 || now() >= free_at_ns_) {
    free_at_ns_ = host->snapshot_limits().reserve(SnapshotDirection::sending, chunk.bytes.size(),
                                                  now(), &chunk.reservation);
  }
  if (now() < free_at_ns_) {
    owner_->wake_at(free_at_ns_);
    return false;
  }
  const Status status = owner_->send_snapshot_message(
      peer_, meta_.position,
      SnapshotChunk{chunk.offset, chunk.last, chunk.checksum, chunk.bytes.view()});
  if (!status.ok()) {
    free_at_ns_ = now() + kFullLinkNs;
    owner_->wake_at(free_at_ns_);
    return false;
  }
  observe(host->metrics().snapshot_sent_bytes, static_cast<double>(chunk.bytes.size()));
  chunk.reservation = {};  // for when it is asked for again
  ++next_;
  return true;
}

void SnapshotSender::read_next() {
  read_at_ns_ = 0;
  self_ = shared_from_this();
  reader_->read_next(owner_->group_host()->options().snapshot_chunk, this);
}

void SnapshotSender::chunk(Status status, const BufferRef* bytes, bool last) noexcept {
  const std::shared_ptr<SnapshotSender> self = std::move(self_);
  if (ended()) {
    reader_ = {};
    return owner_->sender_ended(this, false);
  }
  if (state_ == State::leaving) return wait_again();
  if (seek_) {
    const std::string cursor = *std::exchange(seek_, std::nullopt);
    if (!reader_->seek(view_of(cursor)).ok()) return give_up();
    return pump();
  }
  if (status.code == StatusCode::busy) {
    read_at_ns_ = now() + kFullLinkNs;
    return owner_->wake_at(read_at_ns_);
  }
  // As when the engine has revoked the view.
  if (!status.ok() || owner_->state_is_corrupt()) return give_up();
  Buffer read = bytes ? Buffer(*bytes) : Buffer();
  if (read.empty() && !last) return read_next();
  checksum_ = crc32c(read.view(), checksum_);
  const uint64_t begin = read_offset_;
  read_offset_ += read.size();
  chunks_.push_back({begin, checksum_, last, std::move(read)});
  read_all_ = last;
  if (read_offset_ != begin) marks_.push_back({read_offset_, checksum_});
  pump();
}

void SnapshotSender::on_end(LogPosition snapshot, SnapshotOutcome outcome) {
  if (ended() || !reader_ || snapshot != meta_.position) return;
  if (outcome == SnapshotOutcome::busy) return wait_again();
  end(outcome == SnapshotOutcome::installed);
}

void SnapshotSender::overtaken() {
  if (state_ == State::leaving) return;  // it gives the view up anyway
  GREY_MARK("snapshot: the log outgrew a transfer");
  state_ = State::overtaken;
  owner_->wake_at(now());
}

void SnapshotSender::give_up() {
  (void)owner_->send_snapshot_message(peer_, meta_.position, SnapshotEnd{});
  end(false);
}

void SnapshotSender::end(bool installed) {
  state_ = State::ended;
  slot_.give_back();
  const std::shared_ptr<SnapshotSender> self = shared_from_this();
  if (busy()) return;  // the answer ends it
  reader_ = {};
  owner_->sender_ended(this, installed);
}

void SnapshotSender::stop() {
  state_ = State::ended;
  slot_.give_back();
  if (!busy()) reader_ = {};
}

void SnapshotSender::on_time() {
  if (ended()) return;
  if (!owner_->wants_snapshot(peer_)) return reader_ ? give_up() : end(false);
  if (state_ == State::queued) {
    if (now() >= try_at_ns_) open_view();
    return;
  }
  if (state_ == State::leaving) return;
  if (state_ == State::overtaken) {
    log_line(owner_->group_host()->host(), LogLevel::warning, owner_->group_name(),
             ": restarting a snapshot transfer because the log kept for it is too large; add disk "
             "space, or raise snapshot_rate (greyctl cluster set) or raft.log_budget");
    return give_up();
  }
  if (now() - heard_ns_ >= owner_->group_host()->snapshot_limits().silence_ns()) {
    GREY_MARK("snapshot: the sender gives up a silent receiver");
    return end(false);
  }
  // A node ignores offers for a group that it learns of only through another snapshot.
  const bool is_ignored =
      state_ == State::offered && read_offset_ == 0 && now() - heard_ns_ >= offer_patience_ns_;
  if (is_ignored && slot_.is_contended()) {
    GREY_MARK("split: an ignored snapshot offer yields its slot");
    offer_patience_ns_ *= 2;
    return wait_again();
  }
  if (now() >= next_offer_ns()) {
    offered_ns_ = now();
    owner_->offer_snapshot(peer_, meta_.position);
  }
  pump();
}

uint64_t SnapshotSender::next_offer_ns() const {
  if (state_ == State::offered) return offered_ns_ + kOfferAgainNs;
  return std::max(offered_ns_, heard_ns_) + kRemindNs;
}

uint64_t SnapshotSender::next_deadline_ns() const {
  if (state_ == State::queued) return try_at_ns_;
  if (state_ == State::overtaken) return 0;
  if (ended() || state_ == State::leaving) return UINT64_MAX;
  uint64_t deadline = heard_ns_ + owner_->group_host()->snapshot_limits().silence_ns();
  deadline = std::min(deadline, next_offer_ns());
  if (read_at_ns_ != 0) deadline = std::min(deadline, read_at_ns_);
  if (wanted() && chunks_[next_].reservation.generation != 0) {
    deadline = std::min(deadline, free_at_ns_);
  }
  return deadline;
}

}  // namespace grey::raft
