#include "shard/journal_records.h"

#include <algorithm>
#include <array>

#include "grey/glue/wire.h"
#include "shard/inheritance.h"
#include "shard/value_record.h"

namespace grey::kv {
namespace {

constexpr uint8_t kJournalPieceKind = 0x61;
// Engines handle large records badly, and a reader's pages stay small.
constexpr uint64_t kJournalPieceBytes = 64 << 10;

// By their number in a piece.
constexpr std::array kJournalWriteKinds = {WriteKind::erase, WriteKind::put,
                                           WriteKind::erase_range};

using JournalPieceKey = std::array<uint8_t, 2 + 8 + 4 + 1>;

bool is_replayed_by_children(const WriteOp& operation) {
  const Inheritance rule = classify_record(operation.key).rule;
  return rule != Inheritance::none && rule != Inheritance::journal;
}

JournalPieceKey journal_piece_key(uint64_t revision, uint32_t number, bool continues) {
  JournalPieceKey key{};
  WireMemory memory(key.data());
  WireWriter writer(&memory);
  writer.number(kMetadataPrefix);
  writer.number(kJournalPieceKind);
  writer.number(__builtin_bswap64(revision));
  writer.number(__builtin_bswap32(number));
  writer.number(static_cast<uint8_t>(continues));
  return key;
}

}  // namespace

std::string journal_key_after(uint64_t revision) {
  const JournalPieceKey key = journal_piece_key(revision + 1, 0, false);
  return {key.begin(), key.end()};
}

std::string journal_end_key() {
  return {static_cast<char>(kMetadataPrefix), kJournalPieceKind + 1};
}

void write_journal_pieces(uint64_t revision, std::span<const WriteOp> operations, bool for_split,
                          const JournalPieceSink& sink) {
  uint32_t number = 0;
  const auto emit = [&](ByteView value, bool continues, bool lasts) {
    const JournalPieceKey key = journal_piece_key(revision, number++, continues);
    sink({key.data(), key.size()}, value, lasts);
  };
  std::string packed;
  WireWriter writer(&packed);
  for (const WriteOp& operation : operations) {
    if (operation.key.data[0] != kDataPrefix && !(for_split && is_replayed_by_children(operation)))
      continue;
    const ByteView value = operation.value;
    const bool is_large = value.size >= kJournalPieceBytes;
    if (!is_large) packed.reserve(packed.size() + 4 + operation.key.size + 1 + 4 + value.size);
    writer.bytes(operation.key);
    writer.number(static_cast<uint8_t>(std::ranges::find(kJournalWriteKinds, operation.kind) -
                                       kJournalWriteKinds.begin()));
    writer.number(static_cast<uint32_t>(value.size));
    if (!is_large) writer.raw(value);
    if (!is_large && packed.size() < kJournalPieceBytes) continue;
    emit(view_of(packed), is_large, false);
    packed.clear();
    for (uint64_t at = 0; is_large && at < value.size; at += kJournalPieceBytes) {
      const uint64_t size = std::min(kJournalPieceBytes, value.size - at);
      emit({value.data + at, size}, at + size < value.size, true);
    }
  }
  if (!packed.empty()) emit(view_of(packed), false, false);
}

bool journal_piece_continues(ByteView key) {
  return key.size != 0 && key.data[key.size - 1] != 0;
}

bool decode_journal_writes(ByteView bytes, std::vector<WriteOp>* out) {
  WireReader reader(bytes);
  while (reader.remaining() != 0) {
    const ByteView key = reader.bytes();
    const auto kind = reader.number<uint8_t>();
    const ByteView value = reader.bytes();
    if (!reader.ok() || key.size < 2 || kind >= kJournalWriteKinds.size() ||
        (kind == 0 && value.size != 0)) {
      return false;
    }
    out->push_back({kJournalWriteKinds.at(kind), 0, key, value});
  }
  return true;
}

}  // namespace grey::kv
