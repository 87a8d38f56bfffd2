#include "shard/command.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "grey/glue/crc32c.h"
#include "grey/glue/wire.h"
#include "shard/lease_command.h"
#include "shard/txn_steps.h"
#include "shard/versioned/keyspace_command.h"

namespace grey::kv {
namespace {

constexpr uint64_t kOverQuotaBit = uint64_t{1} << 63;  // in a session's retention
// type, version, condition, flags, revision, time to live, key length
constexpr uint64_t kHeaderBytes = 1 + 1 + 1 + 1 + 8 + 8 + 4;
// Behind the header in version 4.
constexpr uint64_t kStampBytes = 8;

bool has_list(KvCondition condition) {
  return condition == KvCondition::one_of || condition == KvCondition::none_of;
}

// What stands in the place of the revision.
uint64_t revision_field(const Command& command) {
  return has_list(command.condition) ? command.revisions.size() : command.revision;
}

// As they stand in the bytes.
std::vector<uint8_t> wire_bytes_of(const std::vector<uint64_t>& revisions) {
  std::vector<uint8_t> bytes;
  WireWriter writer(&bytes);
  for (const uint64_t revision : revisions) writer.number<uint64_t>(revision);
  return bytes;
}

std::vector<uint64_t> read_revisions(uint64_t count, WireReader* reader) {
  std::vector<uint64_t> revisions;
  while (revisions.size() < count && reader->ok()) revisions.push_back(reader->number<uint64_t>());
  return revisions;
}

uint8_t version_of(const Command& command) {
  if (command.ttl_ms != 0) return 4;
  return has_list(command.condition) ? 3 : command.session ? 2 : 1;
}

uint8_t flags_of(const Command& command) {
  const int session = command.session ? kWithSession : 0;
  return static_cast<uint8_t>(session | (command.ttl_ms != 0 ? kStamped : 0));
}

// Whether the version has this time to live, and may have these flags.
bool fits_version(uint8_t version, uint8_t flags, uint64_t ttl_ms) {
  if (version == 4) return (flags | kWithSession) == (kWithSession | kStamped) && ttl_ms != 0;
  return ttl_ms == 0 && (version == 3 ? flags <= kWithSession : flags == version - 1);
}

// 0: it has none.
uint64_t stamp_offset(ByteView command) {
  const bool timed = command.size >= kHeaderBytes + kStampBytes && command.data[1] == 4 &&
                     command.data[0] == static_cast<uint8_t>(CommandType::put);
  if (timed) return kHeaderBytes;
  if (has_type(command, CommandType::lease)) return kLeaseStampOffset;
  if (is_stamped_keyspace_command(command)) return kKeyspaceStampOffset;
  return is_txn_part(command) ? part_stamp_offset(command) : txn_stamp_offset(command);
}

}  // namespace

void write_session(const CommandSession& session, uint8_t* out) {
  WireMemory memory(out);
  WireWriter writer(&memory);
  writer.raw({session.client.data(), session.client.size()});
  writer.number(session.serial);
  writer.number(session.retention_ms | (session.over_quota ? kOverQuotaBit : 0));
  writer.number(session.fingerprint);
}

CommandSession read_session(WireReader* reader) {
  CommandSession session;
  const ByteView client = reader->raw(session.client.size());
  if (reader->ok()) std::memcpy(session.client.data(), client.data, client.size);
  session.serial = reader->number<uint64_t>();
  const auto retention = reader->number<uint64_t>();
  session.retention_ms = retention & ~kOverQuotaBit;
  session.over_quota = (retention & kOverQuotaBit) != 0;
  session.fingerprint = reader->number<uint32_t>();
  return session;
}

bool condition_holds(const Command& command, uint64_t revision) {
  switch (command.condition) {
    case KvCondition::none:
      return true;
    case KvCondition::revision_is:
      return revision != 0 && revision == command.revision;
    case KvCondition::exists:
      return revision != 0;
    case KvCondition::missing:
      return revision == 0;
    case KvCondition::one_of:
    case KvCondition::none_of:
      break;
  }
  const auto& revisions = command.revisions;
  const bool listed = std::find(revisions.begin(), revisions.end(), revision) != revisions.end();
  return listed == (command.condition == KvCondition::one_of);
}

// The fields but version, flags and session, as they stand in the bytes.
uint32_t fingerprint_of(const Command& command) {
  uint8_t fields[2 + 8 + 8 + 4];
  WireMemory memory(fields);
  WireWriter writer(&memory);
  writer.number(static_cast<uint8_t>(command.type));
  writer.number(static_cast<uint8_t>(command.condition));
  writer.number(revision_field(command));
  writer.number(command.ttl_ms);
  writer.number(static_cast<uint32_t>(command.key.size));
  const std::vector<uint8_t> list = wire_bytes_of(command.revisions);
  const uint32_t head = crc32c({list.data(), list.size()}, crc32c({fields, sizeof(fields)}));
  return crc32c(command.value, crc32c(command.key, head));
}

Buffer encode_command(const Command& command) {
  const std::vector<uint8_t> list = wire_bytes_of(command.revisions);
  const uint64_t head = kHeaderBytes + (command.ttl_ms != 0 ? kStampBytes : 0) +
                        (command.session ? kSessionBytes : 0) + list.size();
  Buffer buffer = Buffer::allocate(head + command.key.size + command.value.size);
  WireMemory memory(buffer.mutable_data());
  WireWriter writer(&memory);
  writer.number(static_cast<uint8_t>(command.type));
  writer.number(version_of(command));
  writer.number(static_cast<uint8_t>(command.condition));
  writer.number(flags_of(command));
  writer.number(revision_field(command));
  writer.number(command.ttl_ms);
  writer.number(static_cast<uint32_t>(command.key.size));
  if (command.ttl_ms != 0) writer.number(command.stamp);
  if (command.session) {
    uint8_t session[kSessionBytes];
    write_session(*command.session, session);
    writer.raw({session, kSessionBytes});
  }
  writer.raw({list.data(), list.size()});
  writer.raw(command.key);
  writer.raw(command.value);
  return buffer;
}

bool wants_stamp(ByteView command) {
  return stamp_offset(command) != 0;
}

Buffer stamped(const Buffer& command, ShardTime stamp) {
  const uint64_t offset = stamp_offset(command.view());
  if (offset == 0) return command;
  Buffer copy = Buffer::copy_of(command.view());
  WireMemory memory(copy.mutable_data() + offset);
  WireWriter writer(&memory);
  writer.number(stamp);
  return copy;
}

Status decode_command(ByteView bytes, Command* out) {
  WireReader reader(bytes);
  const uint8_t type = reader.number<uint8_t>();
  const uint8_t version = reader.number<uint8_t>();
  if (!reader.ok()) return make_status(StatusCode::corruption, "truncated command");
  if (version == 0 || version > kCommandVersion ||
      (type != static_cast<uint8_t>(CommandType::put) &&
       type != static_cast<uint8_t>(CommandType::erase))) {
    return make_status(StatusCode::incompatible,
                       "the log contains a command from a newer version; upgrade this node");
  }
  const uint8_t condition = reader.number<uint8_t>();
  const uint8_t flags = reader.number<uint8_t>();
  out->revision = reader.number<uint64_t>();
  out->ttl_ms = reader.number<uint64_t>();
  const uint32_t key_size = reader.number<uint32_t>();
  if (!fits_version(version, flags, out->ttl_ms)) {
    return make_status(StatusCode::incompatible,
                       "the log contains a command with an unknown flag; upgrade this node");
  }
  out->stamp = version == 4 ? reader.number<uint64_t>() : 0;
  out->session.reset();
  if (flags & kWithSession) out->session = read_session(&reader);
  const bool lists = has_list(static_cast<KvCondition>(condition));
  out->revisions.clear();
  if (lists) out->revisions = read_revisions(std::exchange(out->revision, 0), &reader);
  out->key = reader.raw(key_size);
  out->value = reader.rest();
  if (!reader.done()) return make_status(StatusCode::corruption, "truncated command");
  if (out->session && (out->session->serial == 0 || out->session->retention_ms == 0)) {
    return make_status(StatusCode::corruption, "a command has an invalid session");
  }
  if (condition > static_cast<uint8_t>(KvCondition::none_of) ||
      (version != 4 && lists != (version == 3))) {
    return make_status(StatusCode::corruption, "a command has an invalid condition");
  }
  out->type = static_cast<CommandType>(type);
  out->condition = static_cast<KvCondition>(condition);
  if (out->key.size == 0) return make_status(StatusCode::corruption, "a command has no key");
  if (out->condition != KvCondition::revision_is && out->revision != 0) {
    return make_status(StatusCode::corruption, "a command has a revision without a condition");
  }
  if (out->type == CommandType::erase && (out->value.size != 0 || out->ttl_ms != 0)) {
    return make_status(StatusCode::corruption, "an erase command has a value");
  }
  return ok_status();
}

}  // namespace grey::kv
