#include "shard/versioned/keyspace_command.h"

#include <algorithm>
#include <string>

#include "grey/glue/wire.h"
#include "shard/command_type.h"
#include "shard/versioned/keyspace_keys.h"

namespace grey::kv {
namespace {

using Verb = KvVersionedVerb;

constexpr uint8_t kKeyspaceCommandVersion = 3;
constexpr uint8_t kVersionWithLimits = 2;
constexpr uint8_t kVersionWithoutLimits = 1;
constexpr uint8_t kWritesFlag = 1, kStampFlag = 2, kAddsDataFlag = 4;
constexpr uint64_t kOperationOverheadBytes = 48;

bool has_key(Verb verb) {
  return verb <= Verb::erase || verb == Verb::compare || verb == kReadChanges ||
         verb == kEraseStep || verb == kClearKeyspace || verb == kSkipUnchanged;
}

uint8_t command_flags_of(std::span<const KvVersionedOperation> operations) {
  uint8_t flags = 0;
  for (const KvVersionedOperation& each : operations) {
    const Verb verb = each.verb;
    const bool reads = verb == Verb::range || verb == Verb::txn || verb == Verb::compare ||
                       verb == Verb::list_leases || verb == Verb::status ||
                       (verb >= kReadChanges && verb <= kListLeaseKeys) || verb == kSkipUnchanged;
    if (!reads) flags |= kWritesFlag;
    if (verb >= Verb::grant && verb <= Verb::revoke) flags |= kStampFlag;
    if (verb == Verb::put || verb == Verb::grant) flags |= kAddsDataFlag;
  }
  return flags;
}

// Most of these are zero, so a mask says which are stored.
template <typename Operation, typename Visit>
void visit_operation_numbers(Operation& operation, Visit visit) {
  visit(operation.number);
  visit(operation.lease);
  visit(operation.limit);
  visit(operation.min_mod_revision);
  visit(operation.max_mod_revision);
  visit(operation.min_create_revision);
  visit(operation.max_create_revision);
  visit(operation.compare_count);
  visit(operation.then_count);
  visit(operation.else_count);
}

void write_rooted(std::string_view root, char mark, ByteView key, WireWriter<>* writer) {
  writer->number(static_cast<uint32_t>(root.size() + 1 + key.size));
  writer->raw(view_of(root));
  writer->number(static_cast<uint8_t>(mark));
  writer->raw(key);
}

void write_keyspace_operation(std::string_view root, const KvVersionedOperation& operation,
                              WireWriter<>* writer) {
  writer->number(static_cast<uint8_t>(operation.verb));
  writer->number(static_cast<uint8_t>(operation.flags));
  writer->number(static_cast<uint8_t>(operation.field));
  writer->number(static_cast<uint8_t>(operation.relation));
  uint32_t mask = 0;
  uint32_t bit = 0;
  visit_operation_numbers(operation, [&](auto each) { mask |= (each != 0 ? 1U : 0U) << bit++; });
  writer->number(static_cast<uint16_t>(mask));
  visit_operation_numbers(operation, [writer](auto each) {
    if (each != 0) writer->number(static_cast<uint64_t>(each));
  });
  if (!has_key(operation.verb)) return;
  write_rooted(root, kKeyMark, operation.key, writer);
  if (operation.end.size == 0 || operation.verb == Verb::put) {
    writer->text("");
  } else if (operation.end.size == 1 && operation.end.data[0] == 0) {
    write_rooted(root, kKeyspaceEndMark, {nullptr, 0}, writer);
  } else {
    write_rooted(root, kKeyMark, operation.end, writer);
  }
  writer->bytes(operation.value);
}

KvVersionedOperation read_keyspace_operation(std::string_view root, WireReader* reader) {
  KvVersionedOperation operation{};
  operation.verb = static_cast<Verb>(reader->number<uint8_t>());
  operation.flags = reader->number<uint8_t>();
  operation.field = static_cast<KvVersionedField>(reader->number<uint8_t>());
  operation.relation = static_cast<KvRelation>(reader->number<uint8_t>());
  uint32_t mask = reader->number<uint16_t>();
  visit_operation_numbers(operation, [&]<typename Number>(Number& each) {
    if ((mask & 1U) != 0) each = static_cast<Number>(reader->number<uint64_t>());
    mask >>= 1U;
  });
  if (mask != 0) reader->spoil();
  if (!has_key(operation.verb)) return operation;
  operation.key = reader->bytes();
  operation.end = reader->bytes();
  operation.value = reader->bytes();
  const std::string_view end = text_of(operation.end);
  const bool end_is_rooted =
      has_mark(end, root, kKeyMark) ||
      (has_mark(end, root, kKeyspaceEndMark) && end.size() == root.size() + 1);
  if (!has_mark(text_of(operation.key), root, kKeyMark) || !(end.empty() || end_is_rooted)) {
    reader->spoil();
  }
  return operation;
}

bool has_limits(uint8_t version) {
  return version == kVersionWithLimits || version == kKeyspaceCommandVersion;
}

KeyspaceLimits read_keyspace_limits(uint8_t version, WireReader* reader) {
  KeyspaceLimits limits{reader->number<uint32_t>(), reader->number<uint64_t>()};
  for (auto count = reader->number<uint32_t>(); count != 0 && reader->ok(); --count) {
    limits.lease_scope.emplace_back(reader->text());
  }
  limits.tracks_deletions = version == kKeyspaceCommandVersion;
  const uint8_t has_short_revisions = limits.tracks_deletions ? reader->number<uint8_t>() : 0;
  if (has_short_revisions > 1) reader->spoil();
  limits.has_short_revisions = has_short_revisions != 0;
  return limits;
}

bool has_valid_fields(const KvVersionedOperation& operation) {
  const bool has_parts = operation.verb == Verb::txn || operation.verb == kImportItems ||
                         operation.verb == Verb::keep_alive;
  const bool has_valid_ttl =
      operation.number > 0 && static_cast<uint64_t>(operation.number) <= kMaxKeyspaceLeaseTtlMs;
  return operation.flags < kKvCreateKeyspace && operation.field <= KvVersionedField::lease &&
         operation.relation <= KvRelation::not_equal &&
         operation.value.size <= kMaxKeyspaceValueBytes &&
         (operation.verb != Verb::grant || has_valid_ttl) &&
         (has_parts ||
          (operation.compare_count | operation.then_count | operation.else_count) == 0);
}

// Iterative, because the nesting depth is the client's choice.
bool nests_properly(std::span<const KvVersionedOperation> operations) {
  std::vector<uint64_t> ends{operations.size()};  // of the open branches, the innermost last
  uint64_t compares_end = 0;
  for (uint64_t i = 0; i < operations.size(); ++i) {
    while (ends.back() == i) ends.pop_back();
    const KvVersionedOperation& each = operations[i];
    if (each.verb > Verb::compare || (each.verb == Verb::compare) != (i < compares_end))
      return false;
    if (each.verb != Verb::txn) continue;
    compares_end = i + 1 + each.compare_count;
    const uint64_t then_end = compares_end + each.then_count;
    const uint64_t else_end = then_end + each.else_count;
    if (else_end > ends.back()) return false;
    ends.insert(ends.end(), {else_end, then_end});
  }
  return true;
}

}  // namespace

bool is_well_formed(std::span<const KvVersionedOperation> operations) {
  if (operations.empty() || operations.size() > kMaxVersionedOperations ||
      !std::ranges::all_of(operations, has_valid_fields)) {
    return false;
  }
  const KvVersionedOperation& first = operations.front();
  if (uint64_t{1} + first.compare_count + first.then_count + first.else_count != operations.size())
    return false;
  if (first.verb == Verb::txn) return nests_properly(operations);
  const auto can_be_nested = [&first](const KvVersionedOperation& each) {
    if (first.verb != Verb::keep_alive) return each.verb == Verb::put || each.verb == Verb::grant;
    return each.verb == Verb::keep_alive &&
           (each.compare_count | each.then_count | each.else_count) == 0;
  };
  const bool is_known =
      first.verb <= Verb::status || (first.verb >= kCreateKeyspace && first.verb <= kSkipUnchanged);
  return is_known && first.verb != Verb::compare &&
         std::ranges::all_of(operations.subspan(1), can_be_nested);
}

Buffer encode_keyspace_command(std::string_view root,
                               std::span<const KvVersionedOperation> operations,
                               uint64_t result_bytes) {
  uint64_t size = kOperationOverheadBytes + root.size();
  for (const KvVersionedOperation& each : operations) {
    size +=
        kOperationOverheadBytes + 2 * root.size() + each.key.size + each.end.size + each.value.size;
  }
  std::string bytes;
  bytes.reserve(size);
  WireWriter writer(&bytes);
  writer.number(static_cast<uint8_t>(CommandType::keyspace));
  writer.number(kVersionWithoutLimits);
  writer.number(command_flags_of(operations));
  writer.number(static_cast<uint8_t>(operations.front().verb));
  writer.number(ShardTime{0});
  writer.text(root);
  writer.number(static_cast<uint32_t>(std::min(result_bytes, kMaxKeyspaceResultBytes)));
  for (const KvVersionedOperation& each : operations) write_keyspace_operation(root, each, &writer);
  return Buffer::copy_of(bytes);
}

Buffer with_limits(ByteView command, const KeyspaceLimits& limits) {
  WireReader reader(command);
  reader.raw(kKeyspaceStampOffset + sizeof(ShardTime));
  reader.text();
  reader.number<uint32_t>();
  const ByteView head{command.data, command.size - reader.remaining()};
  if (has_limits(command.data[1])) read_keyspace_limits(command.data[1], &reader);
  const ByteView operations = reader.rest();
  uint64_t size = head.size + 2 * sizeof(uint32_t) + sizeof(uint64_t) + operations.size;
  for (const std::string& prefix : limits.lease_scope) size += sizeof(uint32_t) + prefix.size();
  if (limits.tracks_deletions) ++size;
  Buffer out = Buffer::allocate(size);
  WireMemory memory(out.mutable_data());
  WireWriter writer(&memory);
  writer.raw(head);
  writer.number(limits.allowance_bytes);
  writer.number(limits.history_bytes);
  writer.number(static_cast<uint32_t>(limits.lease_scope.size()));
  for (const std::string& prefix : limits.lease_scope) writer.text(prefix);
  if (limits.tracks_deletions) writer.number(static_cast<uint8_t>(limits.has_short_revisions));
  writer.raw(operations);
  out.mutable_data()[1] = limits.tracks_deletions ? kKeyspaceCommandVersion : kVersionWithLimits;
  return out;
}

bool decode_keyspace_command(ByteView bytes, KeyspaceCommand* out) {
  WireReader reader(bytes);
  reader.number<uint8_t>();
  const auto version = reader.number<uint8_t>();
  const auto flags = reader.number<uint8_t>();
  const auto verb = static_cast<Verb>(reader.number<uint8_t>());
  out->stamp = reader.number<ShardTime>();
  out->root = reader.text();
  out->result_bytes = reader.number<uint32_t>();
  out->limits.reset();
  if (has_limits(version)) out->limits = read_keyspace_limits(version, &reader);
  out->operations.clear();
  out->operations.reserve(4);
  while (reader.remaining() != 0 && out->operations.size() < kMaxVersionedOperations) {
    out->operations.push_back(read_keyspace_operation(out->root, &reader));
  }
  return has_type(bytes, CommandType::keyspace) &&
         (out->limits ? (flags & kWritesFlag) != 0 : version == kVersionWithoutLimits) &&
         reader.done() && is_well_formed(out->operations) && verb == out->first().verb &&
         flags == command_flags_of(out->operations) && keyspace_root_of(out->root) == out->root &&
         out->root.empty() == (verb == kListKeyspaces) &&
         out->result_bytes <= kMaxKeyspaceResultBytes;
}

KeyspaceCommandHead keyspace_command_head(ByteView bytes) {
  if (!has_type(bytes, CommandType::keyspace)) return {};
  WireReader reader(bytes);
  reader.number<uint8_t>();
  const auto version = reader.number<uint8_t>();
  const auto flags = reader.number<uint8_t>();
  const auto verb = static_cast<Verb>(reader.number<uint8_t>());
  reader.number<ShardTime>();
  const std::string_view root = reader.text();
  reader.number<uint32_t>();
  return {verb, (flags & kWritesFlag) != 0, (flags & kAddsDataFlag) != 0, root,
          has_limits(version) ? reader.number<uint32_t>() : 0};
}

bool is_stamped_keyspace_command(ByteView bytes) {
  return has_type(bytes, CommandType::keyspace) &&
         bytes.size >= kKeyspaceStampOffset + sizeof(ShardTime) &&
         (bytes.data[2] & kStampFlag) != 0;
}

}  // namespace grey::kv
