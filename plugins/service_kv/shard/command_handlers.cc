#include "shard/command_handlers.h"

#include <algorithm>

#include "grey/glue/mark.h"
#include "shard/command_type.h"
#include "shard/fence.h"
#include "shard/lease_handler.h"
#include "shard/split_handler.h"
#include "shard/sweep_handler.h"
#include "shard/txn_handler.h"
#include "shard/txn_steps.h"
#include "shard/versioned/applied_keyspaces.h"
#include "shard/versioned/keyspace_command.h"

namespace grey::kv {
namespace {

// A put with a TTL reads too, so that a key that is renewed often has only one timer.
bool reads_its_key(const Command& command, const UserKeys& keys) {
  return command.condition != KvCondition::none || command.type == CommandType::erase ||
         command.ttl_ms != 0 || keys.put_must_read(text_of(command.key));
}

Status write_key(const ApplyContext& context, const Command& command) {
  const bool erases = command.type == CommandType::erase;
  StoredKey current;
  if (reads_its_key(command, *context.keys)) {
    const Status status = context.keys->read(command.key, 0, 0, &current);
    if (!status.ok()) return status;
  }
  EntryOutcome& outcome = *context.outcome;
  outcome.revision = current.revision;
  if (!condition_holds(command, current.revision)) {
    outcome.code = KvCode::condition_failed;
  } else if (!erases) {
    outcome.revision = context.revision();
    context.keys->detach(command.key, current.lease);
    context.keys->write(
        command.key, current.timer,
        ValueRecord{outcome.revision, context.clock->expiry_of(command.ttl_ms), command.value});
  } else if (current.exists) {
    context.keys->detach(command.key, current.lease);
    context.keys->write(command.key, current.timer, std::nullopt);
  } else {
    outcome.code = KvCode::not_found;
  }
  return ok_status();
}

Status apply_write(const ApplyContext& context) {
  Command command;
  const Status status = decode_command(context.command(), &command);
  if (!status.ok()) return status;
  if (command.ttl_ms != 0) context.advance_clock(command.stamp);
  if (context.txns->conflicts({text_of(command.key), true})) {
    GREY_MARK("txn: an entry meets a lock when it is applied");
    context.outcome->code = kKeyLocked;
    return status;
  }
  if (!command.session) return write_key(context, command);
  return context.sessions->run_once(
      *command.session, *context.entry, [&] { return write_key(context, command); },
      context.outcome);
}

Status apply_time(const ApplyContext& context) {
  ShardTime stamp = 0;
  const Status status = decode_time(context.command(), &stamp);
  if (status.ok()) context.advance_clock(stamp);
  return status;
}

// Whether an area may still have change sets from before the split that created this shard.
bool has_inherited_history(const ApplyContext& context) {
  const uint64_t seal_revision = context.txns->table().split.intake.seal_revision;
  return seal_revision != 0 &&
         std::ranges::any_of(context.history->table().areas, [&](const Area& area) {
           return !area.segments.empty() && area.complete_after < history_position(seal_revision);
         });
}

Status apply_area(const ApplyContext& context) {
  AreaCommand command;
  const Status status = decode_area_command(context.command(), &command);
  if (!status.ok()) return status;
  const uint64_t current_bytes = context.history->table().limits.bytes;
  if (command.limits.bytes < current_bytes && has_inherited_history(context)) {
    GREY_MARK("split: inherited history keeps its parent's size limit");
    command.limits.bytes = current_bytes;
  }
  context.history->open_area(command);
  return status;
}

// The machine opens the fence's view once the batch is written.
Status apply_fence(const ApplyContext& context) {
  Fence fence;
  context.outcome->revision = context.revision();
  const Status status = decode_fence(context.command(), &fence);
  if (status.ok() && fence.mark) context.journal->add_point(fence.id, *fence.mark);
  return status;
}

Status apply_journal_close(const ApplyContext& context) {
  JournalId reader{};
  const Status status = decode_journal_close(context.command(), &reader);
  if (status.ok()) context.journal->close_reader(reader);
  return status;
}

Status apply_to_keyspace(const ApplyContext& context) {
  return context.keyspaces->apply(context);
}

struct CommandHandler {
  CommandType type;
  Status (*apply)(const ApplyContext&);
};

constexpr CommandHandler kCommandHandlers[] = {
    {CommandType::put, apply_write},       {CommandType::erase, apply_write},
    {CommandType::txn, apply_txn},         {CommandType::time, apply_time},
    {CommandType::sweep, apply_sweep},     {CommandType::fence, apply_fence},
    {CommandType::prepare, apply_prepare}, {CommandType::commit, apply_commit},
    {CommandType::resolve, apply_resolve}, {CommandType::verdict, apply_verdict},
    {CommandType::finish, apply_finish},   {CommandType::lease, apply_leases},
    {CommandType::area, apply_area},       {CommandType::close_journal, apply_journal_close},
    {CommandType::split, apply_split},     {CommandType::keyspace, apply_to_keyspace},
};

}  // namespace

std::vector<ByteView> keys_read_by(ByteView payload, const UserKeys& keys) {
  constexpr uint64_t kMaxTxnBytes = 16 << 10;  // a larger one takes too long to decode again
  std::vector<ByteView> read;
  if (has_type(payload, CommandType::put) || has_type(payload, CommandType::erase)) {
    Command command;
    if (decode_command(payload, &command).ok() && reads_its_key(command, keys)) {
      read.push_back(command.key);
    }
  } else if (has_type(payload, CommandType::keyspace)) {
    KeyspaceCommand command;
    if (payload.size > kMaxTxnBytes || !decode_keyspace_command(payload, &command)) return read;
    for (const KvVersionedOperation& each : command.operations) {
      if (each.key.size != 0 && each.end.size == 0) read.push_back(each.key);
    }
  } else if (TxnPart part; payload.size <= kMaxTxnBytes && decode_program(payload, &part)) {
    if (part.program.erases_neighbours()) return read;  // one scan reads them
    for (const TxnCompare& compare : part.program.compares) read.push_back(compare.key);
    for (const TxnOperation& each : part.program.then) {
      if (each.verb != TxnVerb::put || needs_time_level(each)) read.push_back(each.key);
    }
  }
  return read;
}

Status apply_command(const ApplyContext& context) {
  for (const CommandHandler& handler : kCommandHandlers) {
    if (has_type(context.command(), handler.type)) return handler.apply(context);
  }
  return make_status(StatusCode::incompatible,
                     "the log contains a command from a newer version; upgrade this node");
}

}  // namespace grey::kv
