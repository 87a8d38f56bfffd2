#include "shard/applied_journal.h"

#include <algorithm>
#include <utility>

#include "grey/glue/mark.h"
#include "shard/command_type.h"
#include "shard/journal_records.h"
#include "shard/revision.h"
#include "shard/scratch.h"

namespace grey::kv {

template <typename Change>
void AppliedJournal::change_readers(Change change) {
  const JournalPoint start = table_.readers.empty() ? JournalPoint{} : table_.start();
  const uint64_t stored_bytes = table_.stored_bytes();
  change();
  changed_ = true;
  if (table_.stored_bytes() == stored_bytes) return;
  const uint64_t through = table_.readers.empty() ? revision_ : table_.start().revision;
  batch_->erase_range(batch_->copy(view_of(journal_key_after(start.revision))),
                      batch_->copy(view_of(journal_key_after(through))));
}

template <typename Predicate>
void AppliedJournal::drop_readers(Predicate predicate) {
  if (std::ranges::none_of(table_.readers, predicate)) return;
  GREY_MARK("journal: a reader is dropped");
  change_readers([&] { std::erase_if(table_.readers, predicate); });
  if (table_.readers.empty()) table_ = {};
}

void AppliedJournal::invalidate() {
  known_ = changed_ = false;
  table_ = {};
}

Status AppliedJournal::entry_begins(const CommittedEntry& entry, uint64_t revision) {
  if (!known_) {
    Lookup found;
    Status status = batch_->lookup(journal_table_key(), UINT64_MAX, &found);
    if (status.ok() && found.exists) status = decode_journal_table(found.value.view(), &table_);
    if (!status.ok()) return status;
    known_ = true;
  }
  revision_ = revision;
  timestamp_ms_ = entry.timestamp_ms;
  epoch_ = epoch_of(entry.term);
  // After a recovery, a reader may have stored writes that are lost. The limit is checked before
  // an entry, so that no batch erases its own pieces without need.
  drop_readers([this](const JournalReader& reader) {
    const uint64_t idle_ms = timestamp_ms_ - std::min(timestamp_ms_, reader.renewed_ms);
    return epoch_ != table_.epoch || idle_ms > reader.limits.retention_ms ||
           table_.written - reader.acknowledged().offset > reader.limits.bytes;
  });
  return ok_status();
}

void AppliedJournal::add_point(const JournalId& point, const JournalMark& mark) {
  if (mark.reader == kSplitReader) return;
  record_writes();  // during a split, even a fence has some, if it trims the watch history
  const JournalPoint now{point, revision_, table_.written, mark.rules_checksum};
  const auto reader = std::ranges::find(table_.readers, mark.reader, &JournalReader::id);
  const bool exists = reader != table_.readers.end();
  JournalReader renewed{mark.reader, mark.limits, timestamp_ms_, {}};
  if (mark.after != kNoJournalId) {
    if (!exists || !reader->find(mark.after)) return;
    const auto stored = std::ranges::find(reader->points, mark.after, &JournalPoint::id);
    renewed.points.assign(stored, reader->points.end());
    if (renewed.points.size() == kMaxJournalPoints) renewed.points.erase(++renewed.points.begin());
  } else if (!exists && table_.readers.size() - (serves_split() ? 1 : 0) == kMaxJournalReaders) {
    return;
  }
  renewed.points.push_back(now);
  table_.epoch = epoch_;
  change_readers([&] { (exists ? *reader : table_.readers.emplace_back()) = std::move(renewed); });
}

void AppliedJournal::open_for_split(uint64_t limit_bytes) {
  if (table_.readers.empty()) table_.last_change = revision_;
  table_.epoch = epoch_;
  table_.readers.push_back({kSplitReader,
                            {limit_bytes, UINT64_MAX},
                            timestamp_ms_,
                            {{kSplitReader, revision_, table_.written}}});
  changed_ = true;
  first_operation_ = batch_->operations().size();
}

// The table gets the epoch in which groups start, so a recovered child drops its readers.
void AppliedJournal::adopt(JournalTable table, uint64_t revision) {
  std::erase_if(table.readers, [](const JournalReader& each) { return each.id == kSplitReader; });
  table_ = table.readers.empty() ? JournalTable{} : std::move(table);
  table_.epoch = 0;
  revision_ = revision;
  changed_ = true;
  const uint64_t unneeded = table_.readers.empty() ? revision : table_.start().revision;
  batch_->erase_range(batch_->copy(view_of(journal_key_after(0))),
                      batch_->copy(view_of(journal_key_after(unneeded))));
  first_operation_ = batch_->operations().size();
}

void AppliedJournal::close_reader(const JournalId& reader) {
  drop_readers(
      [&](const JournalReader& each) { return reader == kNoJournalId || each.id == reader; });
}

void AppliedJournal::record_writes() {
  const size_t first = std::exchange(first_operation_, batch_->operations().size());
  if (table_.readers.empty()) return;
  write_journal_pieces(revision_, batch_->operations().subspan(first), serves_split(),
                       [this](ByteView key, ByteView value, bool lasts) {
                         pieces_.push_back({WriteKind::put, 0, batch_->copy(key),
                                            lasts ? value : batch_->copy(value)});
                       });
  for (const WriteOp& piece : pieces_) {
    batch_->put(piece.key, piece.value);
    table_.written += piece.key.size + piece.value.size;
  }
  first_operation_ = batch_->operations().size();
  if (pieces_.empty()) return;
  clear_scratch(&pieces_);
  table_.last_change = revision_;
  changed_ = true;
}

void AppliedJournal::entry_ends(const CommittedEntry& entry) {
  record_writes();
  // A commit can decide writes in other shards without writing here.
  if (table_.readers.empty() || !has_type(view_of(entry.payload), CommandType::commit)) return;
  table_.last_change = revision_;
  changed_ = true;
}

void AppliedJournal::save() {
  if (!std::exchange(changed_, false)) return;
  const ByteView key = batch_->copy(view_of(journal_table_key()));
  if (table_.readers.empty()) return batch_->erase(key);
  batch_->put(key, batch_->copy(view_of(encode_journal_table(table_))));
}

}  // namespace grey::kv
