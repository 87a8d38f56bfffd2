// Deduplicates writes that carry a session (docs/formats/commands.md, "Sessions"). The records are
// stored in the batch of the writes that they describe, so restarts and snapshots preserve them.
#ifndef GREY_SERVICE_KV_SESSIONS_H_
#define GREY_SERVICE_KV_SESSIONS_H_

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "shard/apply_batch.h"
#include "shard/command.h"
#include "shard/machine_observer.h"
#include "shard/machine_part.h"
#include "shard/session_table.h"

namespace grey::kv {

// The result of one log entry.
struct EntryOutcome {
  KvCode code = KvCode::ok;
  uint64_t revision = 0;
  Buffer value = {};
  std::string recalled = {};      // what a session remembers beside the code and the revision
  uint32_t wanted_allowance = 0;  // in bytes, with kOverAllowance
};

// A write that took effect without Sessions::run_once().
struct SessionWrite {
  CommandSession tag;
  SessionOutcome outcome;
};

// On the group's loop. Methods that return a status may return would_block, as
// ApplyBatch::lookup() does.
class Sessions : public MachinePart {
 public:
  // `empty`: the partition has no data.
  Sessions(ApplyBatch* batch, bool empty) : batch_(batch), loaded_(empty) {}

  // The stored table may differ from the cached one.
  void invalidate() { loaded_ = false; }
  void batch_begins();
  // Call it before each entry. Drops the clients that have been idle too long.
  Status advance(uint64_t timestamp_ms);
  // Calls `execute`, which fills `outcome`, unless the serial has been seen before. The code `busy`
  // is not remembered, so that the client can retry with the same serial.
  Status run_once(const CommandSession& tag, const CommittedEntry& entry,
                  const std::function<Status()>& execute, EntryOutcome* outcome);
  // Whether run_once() would execute the write. Changes nothing.
  Status is_fresh(const CommandSession& tag, bool* fresh);
  // Remembers all of them, or none if it returns would_block. At most once per entry.
  Status remember_all(const std::vector<SessionWrite>& writes, uint64_t timestamp_ms);
  const SessionTable& table() const { return table_; }
  // In the child of a split, which has the records of its parent's table.
  void adopt(const SessionTable& table) {
    table_ = table;
    changed_ = true;
  }

  // Adds the table to the batch if it has changed.
  void save();
  // Of this batch.
  SessionCounts counts() const;

 private:
  struct Client {
    SessionRecord record;
    uint64_t generation = 0;  // that stores the record; 0: none
    // For a new client: the bucket of names, with its own added.
    std::string names_key;
    std::string names;
  };

  Status load();
  Status find(const ClientId& id, Client* out);
  Status admit(const CommandSession& tag, Client* client);
  void store(const ClientId& id, Client* client);
  void put(const std::string& key, ByteView value);
  void erase_range(const std::string& from, const std::string& to);

  ApplyBatch* const batch_;
  SessionTable table_;
  bool loaded_;
  bool changed_ = false;  // in this batch
  SessionCounts counts_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_SESSIONS_H_
