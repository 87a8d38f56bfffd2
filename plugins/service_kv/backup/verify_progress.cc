#include "backup/verify_progress.h"

#include <algorithm>
#include <tuple>
#include <vector>

#include "layout/checksummed.h"
#include "layout/field_codec.h"

namespace grey::kv {
namespace {

// `edges` are the slots at which `equal` changes, starting from false. A checksum follows.
constexpr auto kVerifyProgressFields = [](auto& codec, Is<VerifyProgress> auto& progress,
                                          Is<std::vector<uint16_t>> auto& edges) {
  codec.header(MessageType::verify_progress);
  codec(progress.round, progress.version, progress.owner);
  bool is_requested = progress.trigger == VerifyTrigger::request;
  codec.flags(is_requested, progress.is_running, progress.is_owed);
  if (is_requested) codec.derive(progress.trigger, VerifyTrigger::request);
  codec(progress.started_ms, progress.scheduled_ms, progress.since_ms, progress.success_ms);
  codec.list_to_end(edges, kPlainFields);
};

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
  std::vector<uint16_t> edges;
  for (uint32_t slot = 0; slot < kSlots; ++slot) {
    const bool was_equal = edges.size() % 2 != 0;
    if (progress.equal.test(slot) != was_equal) edges.push_back(static_cast<uint16_t>(slot));
  }
  return with_checksum(encode_fields(kVerifyProgressFields, progress, edges));
}

std::optional<VerifyProgress> decode_verify_progress(ByteView bytes) {
  const std::optional<ByteView> body = without_checksum(bytes);
  VerifyProgress progress;
  std::vector<uint16_t> edges;
  if (!body || !decode_fields(*body, kVerifyProgressFields, &progress, &edges)) return std::nullopt;
  for (const uint16_t slot : edges) progress.equal ^= ~std::bitset<kSlots>() << slot;
  return progress;
}

}  // namespace grey::kv
