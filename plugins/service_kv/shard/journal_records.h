// The engine records that hold a shard's change journal (docs/formats/journal.md).
#ifndef GREY_SERVICE_KV_JOURNAL_RECORDS_H_
#define GREY_SERVICE_KV_JOURNAL_RECORDS_H_

#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <vector>

#include "grey/glue/bytes.h"
#include "grey/storage.h"

namespace grey::kv {

// Above the pieces of all entries up to `revision`, and below those of later entries.
std::string journal_key_after(uint64_t revision);
// Above all journal records.
std::string journal_end_key();

// `lasts`: the value is a part of an operation's value, and so need not be copied.
using JournalPieceSink = std::function<void(ByteView key, ByteView value, bool lasts)>;

// Encodes the puts and erases of users' keys among `operations` as the pieces of one entry.
// `for_split` adds the writes to the other records that a child inherits.
void write_journal_pieces(uint64_t revision, std::span<const WriteOp> operations, bool for_split,
                          const JournalPieceSink& sink);

// Whether the piece ends within a write, which the next piece continues.
bool journal_piece_continues(ByteView key);

// Appends the writes in the joined values of pieces, of which the last does not continue. They
// borrow from `bytes`. False: the bytes are malformed.
[[nodiscard]] bool decode_journal_writes(ByteView bytes, std::vector<WriteOp>* out);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_JOURNAL_RECORDS_H_
