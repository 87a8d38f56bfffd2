// A shard's change journal as of the entries that this replica has applied. While it has a reader,
// each entry's writes are also stored under its revision, in the batch of the data.
#ifndef GREY_SERVICE_KV_APPLIED_JOURNAL_H_
#define GREY_SERVICE_KV_APPLIED_JOURNAL_H_

#include <cstddef>
#include <cstdint>
#include <vector>

#include "shard/apply_batch.h"
#include "shard/journal_table.h"
#include "shard/machine_part.h"

namespace grey::kv {

// On the group's loop. The batch outlives it.
class AppliedJournal : public MachinePart {
 public:
  // `empty`: the partition has no data.
  AppliedJournal(ApplyBatch* batch, bool empty) : batch_(batch), known_(empty) {}

  // Zeros until the first entry has been applied.
  JournalSize size() const { return table_.size(); }
  // The stored table may differ from the cached one: discards that.
  void invalidate();

  void batch_begins() { first_operation_ = 0; }
  // This comes first for each entry, and may return would_block.
  Status entry_begins(const CommittedEntry& entry, uint64_t revision);
  // Makes the entry a point of the mark's reader. It has no effect if the reader lacks the mark's
  // previous point, or if there is no place for a new reader.
  void add_point(const JournalId& point, const JournalMark& mark);
  // kNoJournalId closes all readers.
  void close_reader(const JournalId& reader);
  const JournalTable& table() const { return table_; }
  bool serves_split() const { return table_.find(kSplitReader) != nullptr; }
  // Starts kSplitReader after this entry. There must be none.
  void open_for_split(uint64_t limit_bytes);
  // In the child of a split, which has the pieces of its parent's table. `revision` replaces that
  // of the entry.
  void adopt(JournalTable table, uint64_t revision);

  // Journals what the entry has added to the batch. The entry must write nothing more that is
  // journaled, because the pieces would get the same keys.
  void record_writes();
  void entry_ends(const CommittedEntry& entry);
  // Adds the table to the batch if it has changed.
  void save();

 private:
  // Calls `change`, and erases the records that no reader needs afterwards.
  template <typename Change>
  void change_readers(Change change);
  template <typename Predicate>
  void drop_readers(Predicate predicate);

  ApplyBatch* const batch_;
  bool known_;
  JournalTable table_;
  bool changed_ = false;

  // Of the entry that is being applied.
  uint64_t revision_ = 0;
  uint64_t timestamp_ms_ = 0;
  uint64_t epoch_ = 0;
  size_t first_operation_ = 0;
  std::vector<WriteOp> pieces_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_APPLIED_JOURNAL_H_
