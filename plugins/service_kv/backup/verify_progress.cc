#include "backup/verify_progress.h"

#include <algorithm>
#include <tuple>

#include "grey/glue/crc32c.h"
#include "grey/glue/wire.h"
#include "layout/message_head.h"

namespace grey::kv {
namespace {

constexpr uint8_t kVerifyRequested = 1;
constexpr uint8_t kVerifyRunning = 2;
constexpr uint8_t kVerifyOwed = 4;

// A success that a wrong clock has dated in the future would hide all later ones.
uint64_t plausible_success(uint64_t success_ms, uint64_t now_ms) {
  constexpr uint64_t kDayMs = 86'400'000;
  return success_ms <= now_ms + kDayMs ? success_ms : 0;
}

}  // namespace

void VerifyProgress::begin_round(VerifyTrigger cause, uint64_t now_ms) {
  ++round;
  version = 0;
  started_ms = now_ms;
  equal.reset();
  if (cause != VerifyTrigger::schedule) return;
  scheduled_ms = now_ms;
  is_owed = true;
}

void VerifyProgress::begin_run(uint32_t node, VerifyTrigger cause) {
  ++version;
  owner = node;
  trigger = cause;
  is_running = true;
}

void VerifyProgress::found_equal(SlotRange slots) {
  ++version;
  for (uint32_t slot = slots.begin; slot < slots.end; ++slot) equal.set(slot);
}

void VerifyProgress::end_run(uint64_t now_ms) {
  ++version;
  is_running = false;
  if (!equal.all()) return;
  is_owed = false;
  success_ms = now_ms;
}

// Two nodes that cannot reach each other may begin rounds with the same number.
void VerifyProgress::merge(const VerifyProgress& other, uint64_t now_ms) {
  const auto order = [](const VerifyProgress& one) {
    return std::tie(one.round, one.started_ms, one.version, one.owner, one.scheduled_ms);
  };
  VerifyProgress merged = order(*this) < order(other) ? other : *this;
  if (round == other.round && started_ms == other.started_ms) merged.equal = equal | other.equal;
  merged.since_ms = std::min(since_ms, other.since_ms);
  merged.success_ms =
      std::max(plausible_success(success_ms, now_ms), plausible_success(other.success_ms, now_ms));
  *this = merged;
}

bool VerifyProgress::has_equal(SlotRange slots) const {
  for (uint32_t slot = slots.begin; slot < slots.end; ++slot) {
    if (!equal.test(slot)) return false;
  }
  return true;
}

// By the wall clock, so that restarts do not postpone it.
bool VerifyProgress::is_round_due(uint64_t now_ms, uint64_t period_ms) const {
  return period_ms != 0 && !is_running && scheduled_ms / period_ms != now_ms / period_ms;
}

bool VerifyProgress::is_overdue(uint64_t now_ms, uint64_t period_ms) const {
  return period_ms != 0 && now_ms > std::max(success_ms, since_ms) + 2 * period_ms;
}

std::string encode_verify_progress(const VerifyProgress& progress) {
  std::string bytes;
  auto writer = write_message(MessageType::verify_progress, &bytes);
  writer.number(progress.round);
  writer.number(progress.version);
  writer.number(progress.owner);
  writer.number(static_cast<uint8_t>(
      (progress.trigger == VerifyTrigger::request ? kVerifyRequested : 0) |
      (progress.is_running ? kVerifyRunning : 0) | (progress.is_owed ? kVerifyOwed : 0)));
  for (const uint64_t time_ms :
       {progress.started_ms, progress.scheduled_ms, progress.since_ms, progress.success_ms}) {
    writer.number(time_ms);
  }
  bool is_equal = false;
  for (uint32_t slot = 0; slot < kSlots; ++slot) {
    if (progress.equal.test(slot) == is_equal) continue;
    is_equal = !is_equal;
    writer.number(static_cast<uint16_t>(slot));
  }
  writer.number(crc32c(view_of(bytes)));
  return bytes;
}

std::optional<VerifyProgress> decode_verify_progress(ByteView bytes) {
  WireReader reader = read_message(MessageType::verify_progress, bytes);
  VerifyProgress progress;
  progress.round = reader.number<uint64_t>();
  progress.version = reader.number<uint64_t>();
  progress.owner = reader.number<uint32_t>();
  const auto flags = reader.number<uint8_t>();
  if ((flags & kVerifyRequested) != 0) progress.trigger = VerifyTrigger::request;
  progress.is_running = (flags & kVerifyRunning) != 0;
  progress.is_owed = (flags & kVerifyOwed) != 0;
  for (uint64_t* time_ms :
       {&progress.started_ms, &progress.scheduled_ms, &progress.since_ms, &progress.success_ms}) {
    *time_ms = reader.number<uint64_t>();
  }
  while (reader.ok() && reader.remaining() > sizeof(uint32_t)) {
    progress.equal ^= ~std::bitset<kSlots>() << reader.number<uint16_t>();
  }
  const auto checksum = reader.number<uint32_t>();
  if (!reader.done() || checksum != crc32c({bytes.data, bytes.size - sizeof(checksum)})) {
    return std::nullopt;
  }
  return progress;
}

}  // namespace grey::kv
