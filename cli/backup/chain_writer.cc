#include "backup/chain_writer.h"

#include <algorithm>
#include <utility>

#include "backup/stream_upload.h"
#include "backup/wording.h"

namespace greyctl::backups {

ChainWriter::ChainWriter(const Repository& repository, BackupSource& source, std::string cluster,
                         uint64_t interval_ms)
    : repository_(repository),
      source_(source),
      cluster_(std::move(cluster)),
      interval_ms_(interval_ms) {}

std::optional<Anchor> ChainWriter::tip() const {
  if (!tip_) return std::nullopt;
  return Anchor{tip_->chain, tip_->record.sequence, tip_->record.stamp.id};
}

std::string ChainWriter::name_of(uint64_t chain, const Record& record) const {
  return object_name(ChainRecord{cluster_, chain, record});
}

void ChainWriter::move_to(Tip tip) {
  newest_ms_ = tip.record.stamp.time_ms;
  raise_floor(newest_ms_);
  unchanged_ms_ = 0;
  unchanged_note_.reset();
  tip_ = std::move(tip);
}

// False if the increment is corrupt, so that nothing after it could be restored.
bool ChainWriter::load_tip(uint64_t chain, const Record& record) {
  try {
    move_to({chain, record, repository_.manifest(name_of(chain, record)).point});
  } catch (const CorruptObject&) {
    return false;
  }
  return true;
}

void ChainWriter::resume(const Anchor& anchor) {
  const Records records = list_chain_from(repository_.store(), cluster_, anchor);
  const std::vector<bool> reachable = reachable_from(anchor, records);
  std::optional<Record> last;
  std::optional<Record> note;
  for (size_t i = 0; i < records.size(); ++i) {
    if (!reachable[i] && records[i].stamp.id != anchor.id) continue;
    if (records[i].is_increment()) {
      last = records[i];
      note.reset();
    } else if (last && records[i].parent == last->stamp.id) {
      note = records[i];
    }
  }
  tip_.reset();
  if (!last || !load_tip(anchor.chain, *last)) return;
  if (note && note->kind == Record::Kind::ended) {
    tip_.reset();
  } else if (note) {
    newest_ms_ = note->stamp.time_ms;
    raise_floor(newest_ms_);
    unchanged_note_ = note;
  }
}

void ChainWriter::start() {
  tip_.reset();
  StreamUpload upload(repository_, interval_ms_);
  if (is_in_future(floor_ms_)) floor_ms_ = 0;
  upload.stamp_after(floor_ms_);
  source_.start_chain(upload);
  if (upload.heading().cluster != cluster_) {
    throw Failure(kFailed, "the endpoints belong to different clusters");
  }
  const uint64_t chain = random_id();
  chain_without_base_ = chain;
  upload.set_awaits_base(true);
  move_to({chain, upload.commit_increment(chain, 0, 0), upload.heading().point});
}

Advance ChainWriter::advance() {
  while (true) {
    StreamUpload upload(repository_, interval_ms_);
    upload.stamp_after(floor_ms_);
    Advance result = source_.advance(tip_->point, upload);
    if (result.kind == Advance::Kind::increment) {
      note_unchanged();  // Tells an idle period from a gap.
      upload.set_awaits_base(awaits_base());
      // The tip moves only after the commit, because the next request acknowledges it.
      const Record record =
          upload.commit_increment(tip_->chain, tip_->record.sequence + 1, tip_->record.stamp.id);
      move_to({tip_->chain, record, upload.heading().point});
    } else if (result.kind == Advance::Kind::unchanged) {
      raise_floor(result.unchanged_at_ms);
      unchanged_ms_ = floor_ms_;
      if (unchanged_ms_ >= newest_ms_ + kUnchangedNoteMs) note_unchanged();
    } else if (follow_other_agent(result.end_reason)) {
      continue;
    } else {
      end(result.end_reason);
    }
    return result;
  }
}

void ChainWriter::end(const std::string& reason) {
  note_unchanged();
  put_note(Record::Kind::ended, std::max(now_ms(), floor_ms_ + 1), reason);
  tip_.reset();
}

// Moves to a later descendant or sibling of the tip, if a former leader has stored one. Corrects
// `end_reason` if the cluster is ahead because an increment was lost.
bool ChainWriter::follow_other_agent(std::string& end_reason) {
  const Record own = tip_->record;
  const Anchor from =
      own.sequence == 0 ? *tip() : Anchor{tip_->chain, own.sequence - 1, own.parent};
  const Records records = list_chain_from(repository_.store(), cluster_, from);
  const std::vector<bool> reachable = reachable_from(from, records);
  const Record* last = nullptr;
  for (size_t i = 0; i < records.size(); ++i) {
    if (reachable[i] && records[i].is_increment() && records[i] > own) last = &records[i];
  }
  if (last == nullptr && !records.empty() && records.back().sequence > own.sequence) {
    end_reason = missing_increment_text(own.stamp.time_ms);
  }
  return last != nullptr && load_tip(tip_->chain, *last);
}

Record ChainWriter::put_note(Record::Kind kind, uint64_t time_ms, const std::string& text) const {
  const Record note{tip_->record.sequence, kind, {time_ms, random_id()}, tip_->record.stamp.id};
  repository_.put(name_of(tip_->chain, note), text);
  return note;
}

void ChainWriter::note_unchanged() {
  if (unchanged_ms_ <= newest_ms_) return;
  const auto older = std::exchange(unchanged_note_, put_note(Record::Kind::unchanged, unchanged_ms_,
                                                             awaits_base() ? kAwaitsBaseNote : ""));
  newest_ms_ = unchanged_ms_;
  if (!older) return;
  try {
    repository_.store().remove(name_of(tip_->chain, *older));
  } catch (const Failure&) {
    return;  // The store may forbid deletes. Pruning reports that.
  }
}

}  // namespace greyctl::backups
