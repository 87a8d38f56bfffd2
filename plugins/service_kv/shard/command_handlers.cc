#include "shard/command_handlers.h"

#include <vector>

#include "grey/glue/mark.h"
#include "shard/command_type.h"
#include "shard/fence.h"
#include "shard/txn_handler.h"

namespace grey::kv {
namespace {

Status write_key(const ApplyContext& context, const Command& command) {
  const bool erases = command.type == CommandType::erase;
  StoredKey current;
  // A put with a TTL reads too, so that a key that is renewed often has only one timer.
  if (command.condition != KvCondition::none || erases || command.ttl_ms != 0) {
    const Status status = context.keys->read(command.key, 0, 0, &current);
    if (!status.ok()) return status;
  }
  EntryOutcome& outcome = *context.outcome;
  outcome.revision = current.revision;
  if (!condition_holds(command, current.revision)) {
    outcome.code = KvCode::condition_failed;
  } else if (!erases) {
    outcome.revision = context.revision();
    context.keys->write(
        command.key, current.timer,
        ValueRecord{outcome.revision, context.clock->expiry_of(command.ttl_ms), command.value});
  } else if (current.exists) {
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

// The outcome's revision is the number of erased keys.
Status apply_sweep(const ApplyContext& context) {
  std::vector<DueKey> due;
  ShardTime stamp = 0;
  Status status = decode_sweep(context.command(), &stamp, &due);
  if (!status.ok()) return status;
  context.advance_clock(stamp);
  std::vector<ShardTime> stored_timers;
  for (const DueKey& timer : due) {
    StoredKey current;
    status = context.keys->read(view_of(timer.key), 0, 0, &current);
    if (status.code == StatusCode::would_block) continue;
    if (!status.ok()) return status;
    stored_timers.push_back(current.timer);
  }
  if (stored_timers.size() < due.size()) return make_status(StatusCode::would_block);
  uint64_t erased = 0;
  for (size_t i = 0; i < due.size(); ++i) {
    if (!context.clock->has_expired(due[i].expires)) continue;
    if (stored_timers[i] == due[i].expires) {
      if (context.txns->postpone_sweep(due[i].key, due[i].expires)) continue;
      context.keys->write(view_of(due[i].key), due[i].expires, std::nullopt);
      ++erased;
    } else {
      context.keys->erase_timer(view_of(due[i].key), due[i].expires);
    }
  }
  if (erased != 0) GREY_MARK("time: keys that have expired are erased");
  if (erased < due.size()) GREY_MARK("time: a timer whose key was written again");
  context.outcome->revision = erased;
  return ok_status();
}

// The machine opens the fence's view once the batch is written.
Status apply_fence(const ApplyContext& context) {
  Fence fence;
  context.outcome->revision = context.revision();
  return decode_fence(context.command(), &fence);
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
    {CommandType::finish, apply_finish},
};

}  // namespace

Status apply_command(const ApplyContext& context) {
  for (const CommandHandler& handler : kCommandHandlers) {
    if (has_type(context.command(), handler.type)) return handler.apply(context);
  }
  return make_status(StatusCode::incompatible,
                     "the log contains a command from a newer version; upgrade this node");
}

}  // namespace grey::kv
