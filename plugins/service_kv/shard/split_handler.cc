#include "shard/split_handler.h"

#include <cassert>
#include <utility>

#include "grey/glue/mark.h"
#include "shard/command_type.h"
#include "shard/inheritance.h"
#include "shard/split_command.h"
#include "shard/split_load.h"

namespace grey::kv {

namespace {

// Beyond the size of the shard. Writes that outrun the copy by so much end the attempt.
constexpr uint64_t kSplitJournalBytes = uint64_t{1} << 30;

// An attempt copies and then seals, and it can be aborted in either phase.
[[maybe_unused]] bool is_handover_step(const Handover& from, const Handover& to) {
  if (to.phase == HandoverPhase::none) return from.phase != HandoverPhase::none;
  return to.phase == HandoverPhase::sealed && from.phase == HandoverPhase::copying &&
         from.attempt == to.attempt;
}

void set_handover(AppliedTxns* txns, Handover handover) {
  assert(is_handover_step(txns->table().split.handover, handover));
  const SplitState& state = txns->table().split;
  txns->set_split({std::move(handover), state.intake, state.fork});
}

bool begin_handover(const ApplyContext& context, const SplitCommand& command) {
  if (context.txns->table().split.handover.phase != HandoverPhase::none) return false;
  context.journal->open_for_split(kSplitJournalBytes + command.bytes);
  assert(context.journal->serves_split() && "writes during the copy are journaled");
  SplitState state = context.txns->table().split;
  state.handover = {HandoverPhase::copying, command.plan, context.revision(), command.bytes};
  if (command.forks && command.plan.follows(state.fork.plan)) {
    state.fork = {command.plan, context.revision()};
  }
  context.txns->set_split(std::move(state));
  return true;
}

// A lock or a decision could not follow its keys into two children.
bool seal_handover(const ApplyContext& context, const SplitCommand& command) {
  Handover handover = context.txns->table().split.handover;
  if (handover.phase != HandoverPhase::copying || handover.attempt != command.attempt ||
      !context.journal->serves_split()) {
    return false;
  }
  if (context.txns->has_open_txns() && !command.ignores_locks) {
    GREY_MARK("split: a seal meets a transaction");
    return false;
  }
  handover.phase = HandoverPhase::sealed;
  handover.seal_revision = context.revision();
  context.journal->record_writes();  // so that the captured table counts them
  const TxnTable& txns = context.txns->table();
  handover.tables =
      encode_inherited_tables({context.sessions->table(), context.history->table(),
                               context.journal->table(), txns.tracked_since, txns.intact_since});
  set_handover(context.txns, std::move(handover));
  return true;
}

bool aborts_handover(const SplitCommand& command, const Handover& handover) {
  return command.verb == SplitVerb::abort && handover.phase != HandoverPhase::none &&
         handover.attempt == command.attempt;
}

bool abort_handover(const ApplyContext& context, const SplitCommand& command) {
  const Handover& handover = context.txns->table().split.handover;
  if (!aborts_handover(command, handover)) return false;
  if (handover.phase == HandoverPhase::sealed) GREY_MARK("split: a sealed parent serves again");
  context.journal->close_reader(kSplitReader);
  set_handover(context.txns, {});
  return true;
}

}  // namespace

Status apply_split(const ApplyContext& context) {
  SplitCommand command;
  const Status status = decode_split_command(context.command(), &command);
  if (!status.ok()) return status;
  if (command.verb >= SplitVerb::load) return apply_split_load(context, command);
  const bool took_effect = command.verb == SplitVerb::begin  ? begin_handover(context, command)
                           : command.verb == SplitVerb::seal ? seal_handover(context, command)
                                                             : abort_handover(context, command);
  if (!took_effect) context.outcome->code = KvCode::condition_failed;
  return status;
}

bool is_stopped_by_seal(const Handover& handover, ByteView command) {
  if (handover.phase != HandoverPhase::sealed) return false;
  SplitCommand split;
  return !has_type(command, CommandType::split) || !decode_split_command(command, &split).ok() ||
         !aborts_handover(split, handover);
}

EntryOutcome outcome_behind_seal(const Intake& intake, ByteView command) {
  SplitCommand split;
  const bool is_load = has_type(command, CommandType::split) &&
                       decode_split_command(command, &split).ok() && split.verb == SplitVerb::load;
  return is_load ? EntryOutcome{.value = encode_intake(intake)} : EntryOutcome{kMoved};
}

void check_split_journal(AppliedTxns* txns, const AppliedJournal& journal) {
  if (txns->table().split.handover.phase != HandoverPhase::copying || journal.serves_split())
    return;
  GREY_MARK("split: an attempt loses its journal");
  set_handover(txns, {});
}

}  // namespace grey::kv
