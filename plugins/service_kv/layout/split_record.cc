#include "layout/split_record.h"

#include "layout/slots.h"

namespace grey::kv {

void encode(const Split& split, WireWriter<std::string>* out) {
  out->number(split.parent);
  out->number(split.boundary);
  out->number(static_cast<uint8_t>(split.phase));
  out->number(static_cast<uint8_t>(split.cancelled));
  out->number(static_cast<uint8_t>(split.failed));
  out->number(split.epoch);
  out->number(split.job);
  out->number(split.bytes);
  out->number(split.seal_revision);
  out->number(split.changed_ms);
  out->text(split.note);
}

bool decode(WireReader* in, Split* split) {
  split->parent = in->number<uint32_t>();
  split->boundary = in->number<uint32_t>();
  split->phase = static_cast<SplitPhase>(in->number<uint8_t>());
  split->cancelled = in->number<uint8_t>() != 0;
  split->failed = in->number<uint8_t>() != 0;
  split->epoch = in->number<uint64_t>();
  split->job = in->number<uint64_t>();
  split->bytes = in->number<uint64_t>();
  split->seal_revision = in->number<uint64_t>();
  split->changed_ms = in->number<uint64_t>();
  split->note = std::string(in->text());
  return split->parent != 0 && split->boundary < kSlots && split->phase <= SplitPhase::abandoned;
}

}  // namespace grey::kv
