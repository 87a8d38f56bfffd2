#include "log/entry_carrier.h"

#include <algorithm>
#include <utility>

#include "grey/glue/mark.h"

namespace grey::raft {
namespace {

constexpr uint64_t kPieceBytes = 1 << 20;
constexpr uint64_t kPiecesOfSegment = 2;  // so many fill one
constexpr uint32_t kFollowingRounds = 16;

}  // namespace

void EntryCarrier::begin(LaneGroup* group) {
  if (group->pending_runs != 0) return;
  start({group, group->runs.front().first, group->last, group->changes, 0});
}

// Never from a later index: recovery would join the copy to an aborted one that ends just before.
void EntryCarrier::begin_following(LaneGroup* group) {
  const LogIndex first =
      std::max(group->runs.front().first, group->state.boundary.position.index + 1);
  start({group, first, group->last, group->changes, kFollowingRounds});
}

void EntryCarrier::start(const Progress& progress) {
  if (std::exchange(progress.group->carrying, true)) return;
  progress.group->carried.clear();
  if (progress.group->pending_runs == 0) return read(progress);
  // Until the pending entries are indexed, a read would miss them or find those that they replace.
  writer_->add_notice({progress.group, 0, [this, progress] { read(progress); }});
  writer_->gathered();
}

bool EntryCarrier::goes_on(const Progress& progress) const {
  const LaneGroup& group = *progress.group;
  return group.changes == progress.changes &&
         (group.last == progress.last || progress.rounds != 0) && !lane_->failed && !lane_->closing;
}

void EntryCarrier::give_up(LaneGroup* group) {
  GREY_MARK("reclaim: carrying given up");
  group->carrying = false;
}

void EntryCarrier::read(const Progress& progress) {
  if (!goes_on(progress)) return give_up(progress.group);
  const uint64_t bytes = std::min(kPieceBytes, lane_->options.segment_size / kPiecesOfSegment);
  reader_->read(progress.group, progress.next, progress.last, bytes,
                [this, progress](Status status, std::vector<Entry> entries) {
                  const bool good = status.ok() && entries.front().index == progress.next;
                  if (!good || !goes_on(progress)) return give_up(progress.group);
                  take(progress, entries);
                  writer_->look_again();
                });
}

void EntryCarrier::take(const Progress& progress, const std::vector<Entry>& entries) {
  Piece piece{progress, {}, {}};
  piece.after.next = entries.back().index + 1;
  const uint32_t group = progress.group->number;
  piece.run = lane_->cipher.put_run(group, RecordType::carried, entries, &piece.records);
  pieces_.push_back(std::move(piece));
}

void EntryCarrier::add_to_batch() {
  for (; !pieces_.empty(); pieces_.pop_front()) {
    Piece& piece = pieces_.front();
    if (!goes_on(piece.after)) {
      give_up(piece.after.group);
    } else if (writer_->has_room_now(piece.records.size())) {
      put(&piece);
    } else if (writer_->short_of_space()) {
      GREY_MARK("reclaim: no room to carry entries forward");
      give_up(piece.after.group);
    } else {
      return writer_->want_room(piece.records.size());
    }
  }
}

// A copy replaces everything after its first entry, so it ends only at the current end of the log.
void EntryCarrier::put(Piece* piece) {
  Progress progress = piece->after;
  if (progress.next > progress.last && progress.last != progress.group->last) {
    progress.last = progress.group->last;
    --progress.rounds;
  }
  const bool last = progress.next > progress.last;
  if (last) put_carried_end(progress.group->number, progress.last, &piece->records);
  writer_->add_carried(progress.group, piece->records.view(), piece->run, last);
  writer_->add_notice({progress.group, 0, [this, progress, last] {
                         if (!last) return read(progress);
                         GREY_MARK("reclaim: a segment freed by carrying its entries forward");
                         progress.group->carrying = false;
                         ++finished_;
                       }});
}

void EntryCarrier::stop() {
  for (const Piece& piece : pieces_) give_up(piece.after.group);
  pieces_.clear();
}

}  // namespace grey::raft
