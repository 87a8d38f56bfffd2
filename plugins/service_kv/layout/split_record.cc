#include "layout/split_record.h"

#include "layout/slots.h"

namespace grey::kv {
namespace {

constexpr uint8_t kForksFlag = 0x80;  // in the byte of the phase

}  // namespace

void encode(const Split& split, WireWriter<std::string>* out) {
  out->number(split.parent);
  out->number(split.boundary);
  out->number(
      static_cast<uint8_t>(static_cast<uint8_t>(split.phase) | (split.forks() ? kForksFlag : 0)));
  out->number(static_cast<uint8_t>(split.cancelled));
  out->number(static_cast<uint8_t>(split.failed));
  out->number(split.epoch);
  out->number(split.job);
  out->number(split.bytes);
  out->number(split.seal_revision);
  out->number(split.changed_ms);
  out->text(split.note);
  if (!split.forks()) return;
  out->number(static_cast<uint8_t>(split.fork_nodes.size()));
  for (const uint32_t node : split.fork_nodes) out->number(node);
}

bool decode(WireReader* in, Split* split) {
  split->parent = in->number<uint32_t>();
  split->boundary = in->number<uint32_t>();
  const auto phase = in->number<uint8_t>();
  split->phase = static_cast<SplitPhase>(phase & ~kForksFlag);
  split->cancelled = in->number<uint8_t>() != 0;
  split->failed = in->number<uint8_t>() != 0;
  split->epoch = in->number<uint64_t>();
  split->job = in->number<uint64_t>();
  split->bytes = in->number<uint64_t>();
  split->seal_revision = in->number<uint64_t>();
  split->changed_ms = in->number<uint64_t>();
  split->note = std::string(in->text());
  const bool forks = (phase & kForksFlag) != 0;
  split->fork_nodes.resize(forks ? in->number<uint8_t>() : 0);
  for (uint32_t& node : split->fork_nodes) node = in->number<uint32_t>();
  if (forks != split->forks()) return false;
  return split->parent != 0 && split->boundary < kSlots && split->phase <= SplitPhase::abandoned;
}

}  // namespace grey::kv
