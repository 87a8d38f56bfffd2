#include "shard/journal_table.h"

#include <algorithm>

#include "shard/command_type.h"
#include "shard/value_record.h"

namespace grey::kv {
namespace {

constexpr uint8_t kJournalVersion = 1;
constexpr char kJournalTableKind = 0x60;

Status newer_journal() {
  return make_status(StatusCode::incompatible,
                     "the change journal was written by a newer version; upgrade this node");
}

void write_journal_id(const JournalId& id, WireWriter<>* writer) {
  writer->raw({id.data(), id.size()});
}

JournalReader read_journal_reader(WireReader* reader, uint64_t written) {
  JournalReader out{read_journal_id(reader),
                    {reader->number<uint64_t>(), reader->number<uint64_t>()},
                    reader->number<uint64_t>(),
                    {}};
  const auto count = reader->number<uint8_t>();
  if (count == 0 || count > kMaxJournalPoints) reader->spoil();
  while (out.points.size() < count && reader->ok()) {
    out.points.push_back({read_journal_id(reader), reader->number<uint64_t>(),
                          reader->number<uint64_t>(), reader->number<uint32_t>()});
    if (out.points.back().offset > written) reader->spoil();
  }
  return out;
}

}  // namespace

JournalId read_journal_id(WireReader* reader) {
  JournalId id{};
  const ByteView bytes = reader->raw(id.size());
  std::copy_n(bytes.data, bytes.size, id.begin());
  return id;
}

const JournalPoint* JournalReader::find(const JournalId& point) const {
  const auto found = std::ranges::find(points, point, &JournalPoint::id);
  return found == points.end() ? nullptr : &*found;
}

const JournalReader* JournalTable::find(const JournalId& reader) const {
  const auto found = std::ranges::find(readers, reader, &JournalReader::id);
  return found == readers.end() ? nullptr : &*found;
}

const JournalPoint& JournalTable::start() const {
  const auto revision = [](const JournalReader& reader) { return reader.acknowledged().revision; };
  return std::ranges::min_element(readers, {}, revision)->acknowledged();
}

JournalSize JournalTable::size() const {
  if (stored_bytes() == 0) return {};
  return {stored_bytes(), last_change - start().revision};
}

std::string journal_table_key() {
  return {static_cast<char>(kMetadataPrefix), kJournalTableKind};
}

std::string encode_journal_table(const JournalTable& table) {
  std::string bytes;
  WireWriter writer(&bytes);
  writer.number(kJournalVersion);
  writer.number(table.epoch);
  writer.number(table.written);
  writer.number(table.last_change);
  for (const JournalReader& reader : table.readers) {
    write_journal_id(reader.id, &writer);
    writer.number(reader.limits.bytes);
    writer.number(reader.limits.retention_ms);
    writer.number(reader.renewed_ms);
    writer.number(static_cast<uint8_t>(reader.points.size()));
    for (const JournalPoint& point : reader.points) {
      write_journal_id(point.id, &writer);
      writer.number(point.revision);
      writer.number(point.offset);
      writer.number(point.rules_checksum);
    }
  }
  return bytes;
}

Status decode_journal_table(ByteView bytes, JournalTable* out) {
  WireReader reader(bytes);
  if (reader.number<uint8_t>() != kJournalVersion && reader.ok()) return newer_journal();
  *out = {reader.number<uint64_t>(), reader.number<uint64_t>(), reader.number<uint64_t>(), {}};
  while (reader.remaining() != 0 && out->readers.size() <= kMaxJournalReaders) {
    out->readers.push_back(read_journal_reader(&reader, out->written));
  }
  if (reader.done()) return ok_status();
  *out = {};
  return make_status(StatusCode::corruption, "malformed journal table");
}

void write_journal_mark(const JournalMark& mark, WireWriter<>* writer) {
  write_journal_id(mark.reader, writer);
  write_journal_id(mark.after, writer);
  writer->number(mark.limits.bytes);
  writer->number(mark.limits.retention_ms);
  writer->number(mark.rules_checksum);
}

JournalMark read_journal_mark(WireReader* reader) {
  return {read_journal_id(reader),
          read_journal_id(reader),
          {reader->number<uint64_t>(), reader->number<uint64_t>()},
          reader->number<uint32_t>()};
}

Buffer encode_journal_close(const JournalId& reader) {
  std::string bytes;
  WireWriter writer(&bytes);
  writer.number(static_cast<uint8_t>(CommandType::close_journal));
  writer.number(kJournalVersion);
  write_journal_id(reader, &writer);
  return Buffer::copy_of(bytes);
}

Status decode_journal_close(ByteView bytes, JournalId* reader) {
  WireReader fields(bytes);
  fields.number<uint8_t>();
  if (fields.number<uint8_t>() != kJournalVersion && fields.ok()) return newer_journal();
  *reader = read_journal_id(&fields);
  if (fields.done() && has_type(bytes, CommandType::close_journal)) return ok_status();
  return make_status(StatusCode::corruption, "malformed journal command");
}

}  // namespace grey::kv
