#include "shard/txn_steps.h"

namespace grey::kv {
namespace {

constexpr uint8_t kTxnStepVersion = 1;
constexpr uint64_t kRoleOffset = 3;
constexpr uint64_t kProgramOffset = 4 + 4;

constexpr unsigned kHoldsLocks = 4, kAbortOnError = 8, kOthersHold = 16, kThenFails = 32,
                   kElseFails = 64, kDefersTtls = 128;
constexpr unsigned kPartFlags = kWithSession | kHoldsLocks | kAbortOnError | kOthersHold |
                                kThenFails | kElseFails | kDefersTtls;
constexpr unsigned kAbandoned = 1;

Status malformed_step() {
  return make_status(StatusCode::corruption, "malformed transaction command");
}

void write_step_header(CommandType type, unsigned flags, PartRole role, VectorWriter* writer) {
  writer->number(static_cast<uint8_t>(type));
  writer->number(kTxnStepVersion);
  writer->number(static_cast<uint8_t>(flags));
  writer->number(static_cast<uint8_t>(role));
}

bool is_known_role(CommandType type, PartRole role) {
  if (type == CommandType::prepare) return role <= PartRole::stage;
  return role == PartRole::plain || (type == CommandType::commit && role == PartRole::member);
}

Status read_step_header(WireReader* reader, unsigned known, CommandType* type, unsigned* flags) {
  *type = static_cast<CommandType>(reader->number<uint8_t>());
  const auto version = reader->number<uint8_t>();
  *flags = reader->number<uint8_t>();
  const auto role = static_cast<PartRole>(reader->number<uint8_t>());
  if (!reader->ok()) return malformed_step();
  if (version == kTxnStepVersion && (*flags & ~known) == 0 && is_known_role(*type, role))
    return ok_status();
  return make_status(StatusCode::incompatible,
                     "the log contains a transaction from a newer version; upgrade this node");
}

}  // namespace

void write_participants(const std::vector<Participant>& participants, VectorWriter* writer) {
  writer->number(static_cast<uint32_t>(participants.size()));
  for (const Participant& participant : participants) {
    writer->number(participant.group);
    writer->number(participant.revision);
  }
}

std::vector<Participant> read_participants(WireReader* reader) {
  std::vector<Participant> participants;
  for (auto count = reader->number<uint32_t>(); count != 0 && reader->ok(); --count) {
    participants.push_back({reader->number<uint32_t>(), reader->number<uint64_t>()});
  }
  return participants;
}

std::vector<Resolution> read_resolutions(WireReader* reader) {
  std::vector<Resolution> resolutions;
  for (auto count = reader->number<uint32_t>(); count != 0 && reader->ok(); --count) {
    resolutions.push_back({read_txn_id(reader), read_branch(reader)});
  }
  return resolutions;
}

bool is_txn_part(ByteView command) {
  return has_type(command, CommandType::prepare) || has_type(command, CommandType::commit);
}

bool is_txn_list(ByteView command) {
  return has_type(command, CommandType::resolve) || has_type(command, CommandType::verdict) ||
         has_type(command, CommandType::finish);
}

bool is_member_request(ByteView command) {
  return has_type(command, CommandType::commit) && command.size > kRoleOffset &&
         static_cast<PartRole>(command.data[kRoleOffset]) == PartRole::member;
}

Buffer encode_txn_part(const TxnPart& part) {
  const Buffer program = encode_txn(part.program);
  std::vector<uint8_t> bytes;
  bytes.reserve(program.size() + part.body.size + kUsualEncodedBytes);
  WireWriter writer(&bytes);
  const unsigned flags =
      (part.session ? kWithSession : 0U) | (part.holds_locks ? kHoldsLocks : 0U) |
      (part.abort_on_error ? kAbortOnError : 0U) | (part.others_hold ? kOthersHold : 0U) |
      (part.others_fail[0] ? kThenFails : 0U) | (part.others_fail[1] ? kElseFails : 0U) |
      (part.defers_ttls ? kDefersTtls : 0U);
  write_step_header(part.type, flags, part.role, &writer);
  writer.bytes(program.view());
  write_txn_id(part.id, &writer);
  writer.number(part.age);
  writer.number(part.epoch);
  writer.number(part.home);
  writer.number(part.shards);
  writer.number(part.result_bytes);
  write_participants(part.participants, &writer);
  if (part.role >= PartRole::hold) writer.bytes(part.body);
  if (part.session) {
    uint8_t session[kSessionBytes];
    write_session(*part.session, session);
    writer.raw({session, kSessionBytes});
  }
  if (!part.recalled[0].empty() || !part.recalled[1].empty()) {
    for (const std::string& results : part.recalled) writer.text(results);
  }
  return buffer_from(bytes);
}

Status decode_txn_part(ByteView bytes, TxnPart* out) {
  WireReader reader(bytes);
  unsigned flags = 0;
  const Status header = read_step_header(&reader, kPartFlags, &out->type, &flags);
  if (!header.ok()) return header;
  const ByteView program = reader.bytes();
  out->id = read_txn_id(&reader);
  out->age = reader.number<uint64_t>();
  out->epoch = reader.number<uint64_t>();
  out->home = reader.number<uint32_t>();
  out->shards = reader.number<uint32_t>();
  out->result_bytes = reader.number<uint32_t>();
  out->participants = read_participants(&reader);
  out->role = static_cast<PartRole>(bytes.data[kRoleOffset]);
  out->body = out->role >= PartRole::hold ? reader.bytes() : ByteView{nullptr, 0};
  out->holds_locks = (flags & kHoldsLocks) != 0;
  out->defers_ttls = (flags & kDefersTtls) != 0;
  out->abort_on_error = (flags & kAbortOnError) != 0;
  out->others_hold = (flags & kOthersHold) != 0;
  out->others_fail = {(flags & kThenFails) != 0, (flags & kElseFails) != 0};
  out->session.reset();
  if ((flags & kWithSession) != 0) out->session = read_session(&reader);
  const bool recalls = out->session && reader.remaining() != 0;
  for (std::string& results : out->recalled) results = recalls ? reader.text() : "";
  const bool bad_session =
      out->session && (out->session->serial == 0 || out->session->retention_ms == 0);
  if (!reader.done() || !is_txn_part(bytes) || !is_txn(program) || bad_session ||
      out->result_bytes > kMaxResultBytes) {
    return malformed_step();
  }
  return decode_txn(program, &out->program);
}

bool decode_program(ByteView command, TxnPart* out) {
  if (is_txn(command)) return decode_txn(command, &out->program).ok();
  return is_txn_part(command) && decode_txn_part(command, out).ok();
}

uint64_t part_stamp_offset(ByteView command) {
  if (command.size < kProgramOffset) return 0;
  const uint64_t offset =
      txn_stamp_offset({command.data + kProgramOffset, command.size - kProgramOffset});
  return offset == 0 ? 0 : kProgramOffset + offset;
}

Buffer encode_txn_list(const TxnList& list) {
  std::vector<uint8_t> bytes;
  bytes.reserve(kUsualEncodedBytes);
  WireWriter writer(&bytes);
  const unsigned flags = (list.abandoned ? kAbandoned : 0U) | (list.stamp != 0 ? kStamped : 0U);
  write_step_header(list.type, flags, PartRole::plain, &writer);
  if (list.stamp != 0) writer.number(list.stamp);
  write_resolutions(list.items, &writer);
  return buffer_from(bytes);
}

Status decode_txn_list(ByteView bytes, TxnList* out) {
  WireReader reader(bytes);
  unsigned flags = 0;
  const Status header = read_step_header(&reader, kAbandoned | kStamped, &out->type, &flags);
  if (!header.ok()) return header;
  out->abandoned = (flags & kAbandoned) != 0;
  out->stamp = (flags & kStamped) != 0 ? reader.number<uint64_t>() : 0;
  if ((flags & kStamped) != 0 && out->stamp == 0) reader.spoil();
  out->items = read_resolutions(&reader);
  const bool fits_type = out->type != CommandType::verdict || out->items.size() == 1;
  return reader.done() && is_txn_list(bytes) && fits_type ? ok_status() : malformed_step();
}

Buffer stamped_resolve(const Buffer& command, ShardTime stamp) {
  TxnList list;
  if (stamp == 0 || !decode_txn_list(command.view(), &list).ok()) return command;
  list.stamp = stamp;
  return encode_txn_list(list);
}

Buffer encode_txn_reply(const TxnReply& reply) {
  size_t size = 3 * sizeof(uint8_t) + 2 * sizeof(uint64_t);
  for (const auto& outcomes : reply.outcomes) size += encoded_size(outcomes);
  Buffer encoded = Buffer::allocate(size);
  WireMemory memory(encoded.mutable_data());
  WireWriter writer(&memory);
  writer.number(static_cast<uint8_t>(reply.state));
  writer.number(static_cast<uint8_t>(reply.holds));
  writer.number(static_cast<uint8_t>(reply.repeated));
  writer.number(reply.revision);
  writer.number(reply.valid_until);
  for (const auto& outcomes : reply.outcomes) write_outcomes(outcomes, &writer);
  return encoded;
}

bool decode_txn_reply(ByteView bytes, TxnReply* out) {
  WireReader reader(bytes);
  out->state = static_cast<TxnState>(reader.number<uint8_t>());
  out->holds = reader.number<uint8_t>() != 0;
  out->repeated = reader.number<uint8_t>() != 0;
  out->revision = reader.number<uint64_t>();
  out->valid_until = reader.number<uint64_t>();
  for (auto& outcomes : out->outcomes) outcomes = read_outcomes(&reader);
  return reader.done() && out->state >= TxnState::prepared && out->state <= TxnState::untracked;
}

}  // namespace grey::kv
