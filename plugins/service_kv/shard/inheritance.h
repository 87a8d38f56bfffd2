// What the children of a split get of each engine record of their parent
// (docs/formats/splits.md, "Inherited records").
#ifndef GREY_SERVICE_KV_SHARD_INHERITANCE_H_
#define GREY_SERVICE_KV_SHARD_INHERITANCE_H_

#include <cstdint>
#include <string>
#include <string_view>

#include "grey/bytes.h"
#include "layout/slots.h"
#include "shard/history_table.h"
#include "shard/journal_table.h"
#include "shard/lease_id.h"
#include "shard/session_table.h"

namespace grey::kv {

enum class Inheritance : uint8_t {
  none,        // the child derives it, or gets it in InheritedTables
  shared,      // both children
  journal,     // both children; not itself journaled
  key,         // the child that has the user's key: its value, its timer or its old versions
  attachment,  // likewise, and that child needs a record of the lease
  lease,       // the child that has the lease's slot
};

struct InheritedRecord {
  Inheritance rule = Inheritance::none;
  uint32_t slot = 0;  // of the last three rules
  LeaseId lease{};    // of the last two

  // The others depend on each other or go to both children, and travel through the children's logs.
  bool is_forked() const { return rule == Inheritance::key; }
  bool belongs_to(SlotRange child) const {
    return rule >= Inheritance::key ? child.contains(slot) : rule != Inheritance::none;
  }
};

InheritedRecord classify_record(ByteView engine_key);

// The state that is saved once per batch. Batches differ between replicas, so it cannot be
// journaled, and the seal captures it instead.
struct InheritedTables {
  SessionTable sessions;
  HistoryTable history;
  JournalTable journal;
  uint64_t tracked_since = 0;  // see TxnTable
  uint64_t intact_since = 0;   // likewise
};

std::string encode_inherited_tables(const InheritedTables& tables);
Status decode_inherited_tables(ByteView bytes, InheritedTables* out);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_SHARD_INHERITANCE_H_
