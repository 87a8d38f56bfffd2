#include "shard/split_state.h"

#include "grey/glue/status.h"

namespace grey::kv {

namespace {

constexpr uint8_t kSplitStateVersion = 2;
constexpr uint8_t kVersionWithoutFork = 1;

}  // namespace

void write_intake(const Intake& intake, WireWriter<>* writer) {
  writer->number(intake.attempt);
  writer->text(intake.cursor);
  writer->number(intake.bytes);
  writer->number(static_cast<uint8_t>(intake.complete));
  writer->number(intake.seal_revision);
}

Intake read_intake(WireReader* reader) {
  return {reader->number<uint64_t>(), std::string(reader->text()), reader->number<uint64_t>(),
          reader->number<uint8_t>() != 0, reader->number<uint64_t>()};
}

std::string encode_split_state(const SplitState& state) {
  const Handover& handover = state.handover;
  std::string bytes;
  WireWriter writer(&bytes);
  const bool has_fork = state.fork.attempt != 0;
  writer.number(has_fork ? kSplitStateVersion : kVersionWithoutFork);
  writer.number(static_cast<uint8_t>(handover.phase));
  writer.number(handover.plan.children);
  writer.number(handover.plan.epoch);
  writer.number(handover.attempt);
  writer.number(handover.bytes);
  writer.number(handover.seal_revision);
  writer.text(handover.tables);
  write_intake(state.intake, &writer);
  if (has_fork) {
    writer.number(state.fork.plan.children);
    writer.number(state.fork.plan.epoch);
    writer.number(state.fork.attempt);
  }
  return bytes;
}

Status decode_split_state(ByteView bytes, SplitState* out) {
  WireReader reader(bytes);
  const auto version = reader.number<uint8_t>();
  if (version > kSplitStateVersion) {
    return make_status(StatusCode::incompatible,
                       "a shard's split state was written by a newer version; upgrade this node");
  }
  Handover& handover = out->handover;
  handover.phase = static_cast<HandoverPhase>(reader.number<uint8_t>());
  handover.plan = {reader.number<uint32_t>(), reader.number<uint64_t>()};
  handover.attempt = reader.number<uint64_t>();
  handover.bytes = reader.number<uint64_t>();
  handover.seal_revision = reader.number<uint64_t>();
  handover.tables = reader.text();
  out->intake = read_intake(&reader);
  out->fork = {};
  if (version == kSplitStateVersion) {
    out->fork.plan = {reader.number<uint32_t>(), reader.number<uint64_t>()};
    out->fork.attempt = reader.number<uint64_t>();
  }
  const bool is_valid = version != 0 && reader.done() && handover.phase <= HandoverPhase::sealed;
  return is_valid ? ok_status() : make_status(StatusCode::corruption, "malformed split state");
}

}  // namespace grey::kv
