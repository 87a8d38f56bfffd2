#include "shard/split_command.h"

#include "grey/glue/status.h"
#include "grey/glue/wire.h"
#include "shard/command_type.h"

namespace grey::kv {

namespace {

constexpr uint8_t kSplitCommandVersion = 1;
constexpr uint8_t kIgnoresLocksFlag = 1;
constexpr uint8_t kBeginsForkFlag = 2;

void write_split_load(const SplitCommand& command, WireWriter<>* writer) {
  writer->number(command.parent);
  writer->number(command.slots.begin);
  writer->number(command.slots.end);
  writer->text(command.from);
  writer->text(command.to);
  writer->number(command.time);
  writer->number(command.seal_revision);
  writer->text(command.tables);
  for (const ScanItem& record : command.records) {
    writer->bytes(record.key);
    writer->bytes(record.value);
  }
}

void read_split_load(WireReader* reader, SplitCommand* out) {
  out->parent = reader->number<uint32_t>();
  out->slots = {reader->number<uint32_t>(), reader->number<uint32_t>()};
  out->from = reader->text();
  out->to = reader->text();
  out->time = reader->number<uint64_t>();
  out->seal_revision = reader->number<uint64_t>();
  out->tables = reader->text();
  while (reader->remaining() != 0 && reader->ok()) {
    out->records.push_back({reader->bytes(), reader->bytes()});
    if (out->records.back().key.size < 2) reader->spoil();
  }
  if (out->to < out->from) reader->spoil();
}

}  // namespace

Buffer encode_split_command(const SplitCommand& command) {
  constexpr uint64_t kFixedBytes = 64;  // an upper bound
  uint64_t size = kFixedBytes + command.from.size() + command.to.size() + command.tables.size();
  for (const ScanItem& record : command.records) size += 8 + record.key.size + record.value.size;
  std::string bytes;
  bytes.reserve(size);
  WireWriter writer(&bytes);
  writer.number(static_cast<uint8_t>(CommandType::split));
  writer.number(kSplitCommandVersion);
  writer.number(static_cast<uint8_t>(command.verb));
  writer.number(static_cast<uint8_t>((command.ignores_locks ? kIgnoresLocksFlag : 0) |
                                     (command.forks ? kBeginsForkFlag : 0)));
  writer.number(command.attempt);
  if (command.verb == SplitVerb::begin) {
    writer.number(command.plan.children);
    writer.number(command.plan.epoch);
    writer.number(command.bytes);
  }
  if (command.verb == SplitVerb::load) write_split_load(command, &writer);
  return Buffer::copy_of(bytes);
}

Status decode_split_command(ByteView bytes, SplitCommand* out) {
  *out = {};
  WireReader reader(bytes);
  reader.number<uint8_t>();
  const auto version = reader.number<uint8_t>();
  out->verb = static_cast<SplitVerb>(reader.number<uint8_t>());
  const auto flags = reader.number<uint8_t>();
  if (reader.ok() &&
      (version != kSplitCommandVersion || out->verb > SplitVerb::open || flags > kBeginsForkFlag)) {
    return make_status(StatusCode::incompatible,
                       "the log contains a split command from a newer version; upgrade this node");
  }
  out->ignores_locks = flags == kIgnoresLocksFlag;
  out->forks = flags == kBeginsForkFlag;
  out->attempt = reader.number<uint64_t>();
  if (out->verb == SplitVerb::begin) {
    out->plan = {reader.number<uint32_t>(), reader.number<uint64_t>()};
    out->bytes = reader.number<uint64_t>();
  }
  if (out->verb == SplitVerb::load) read_split_load(&reader, out);
  if (reader.done() && has_type(bytes, CommandType::split)) return ok_status();
  return make_status(StatusCode::corruption, "malformed split command");
}

}  // namespace grey::kv
