// A shard's watch history as of the entries that this replica has applied. Events are written in
// the batch of their data, so restarts and snapshots preserve them and all replicas agree.
#ifndef GREY_SERVICE_KV_APPLIED_HISTORY_H_
#define GREY_SERVICE_KV_APPLIED_HISTORY_H_

#include <algorithm>
#include <cstdint>
#include <string_view>
#include <utility>

#include "shard/apply_batch.h"
#include "shard/history_table.h"
#include "shard/history_tail.h"
#include "shard/history_use.h"
#include "shard/machine_part.h"

namespace grey::kv {

// On the group's loop. The batch outlives it.
class AppliedHistory : public MachinePart {
 public:
  // `empty`: the partition has no data.
  AppliedHistory(Loop* loop, ApplyBatch* batch, bool empty)
      : loop_(loop), batch_(batch), tail_(loop), known_(empty) {}

  // It is loaded with the first entry that is applied, or by KvMachine::load_history().
  bool known() const { return known_; }
  // `table` is what the engine has at `revision`.
  void set_loaded(HistoryTable table, uint64_t revision) {
    table_ = std::move(table);
    revision_ = revision;
    known_ = true;
  }
  // It includes the batch that is being applied, so it never promises what is being trimmed.
  const HistoryTable& table() const { return table_; }
  const HistoryTail& tail() const { return tail_; }
  void follow() { tail_.follow(history_position(revision_)); }
  // Whether changes to the key are recorded.
  bool covers(std::string_view key) const {
    return std::ranges::any_of(table_.areas,
                               [key](const Area& area) { return key.starts_with(area.prefix); });
  }
  // The stored history may differ from the cached state: discards that.
  void invalidate();
  void close() { tail_.clear(); }

  // These three are for the leader of `term`.
  void note_read(std::string_view area, uint64_t term);
  // Whether a new area would find neither a free slot nor an unused area.
  bool is_crowded(uint64_t term);
  // Adds the areas that an area command may replace.
  Buffer with_unused_areas(const Buffer& command, uint64_t term);

  // The rest is for applying entries. This comes first and may return would_block.
  Status entry_begins(const CommittedEntry& entry, uint64_t revision);
  void open_area(const AreaCommand& command);
  // In the child of a split, which has the change sets of its parent's table. `revision` replaces
  // that of the entry.
  void adopt(HistoryTable table, uint64_t revision);
  // Key and value must stay valid until end_change_set().
  void add(const KvEvent& event) { events_.events.push_back(event); }
  void end_change_set(const ChangeOrigin& origin = {}) {
    if (!events_.events.empty()) store_change_set(origin);
  }
  // Adds the table to the batch if it has changed.
  void save();
  // Valid between save() and batch_written().
  bool changed_in_batch() const { return saved_; }
  void batch_written() { saved_ = false; }

 private:
  void store_change_set(const ChangeOrigin& origin);
  void append(Area* area, HistoryPosition position, std::string_view set);
  void replace_unused(const AreaCommand& command);
  void trim(Area* area);
  void trim_by_use();
  void drop_oldest_segment(Area* area);
  void erase(const Area& area, HistoryPosition after, HistoryPosition through);
  uint64_t area_bytes() const { return table_.limits.bytes / table_.areas.size(); }

  Loop* const loop_;
  ApplyBatch* const batch_;
  HistoryTail tail_;
  HistoryUse use_;
  bool known_;
  HistoryTable table_;
  bool changed_ = false;
  bool saved_ = false;

  // Of the entry that is being applied, or was last.
  uint64_t revision_ = 0;
  uint64_t timestamp_ms_ = 0;
  uint64_t epoch_ = 0;
  uint64_t next_set_ = 0;
  ChangeSet events_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_APPLIED_HISTORY_H_
