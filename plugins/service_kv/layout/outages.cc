#include "layout/outages.h"

#include <algorithm>
#include <charconv>
#include <string>
#include <string_view>

namespace grey::kv {
namespace {

constexpr std::string_view kOutagePrefix = "outage/";

// Consumes a decimal number and the space after it, if there is one.
template <typename Number>
bool take_outage_number(std::string_view* text, Number* number) {
  const auto [end, error] = std::from_chars(text->data(), text->data() + text->size(), *number);
  text->remove_prefix(static_cast<size_t>(end - text->data()));
  if (text->starts_with(' ')) text->remove_prefix(1);
  return error == std::errc();
}

}  // namespace

uint64_t rebuild_after_ms(const ControlState& state) {
  return state.cluster.level < kRebuildLevel ? 0 : kRebuildAfter.value_in(state) * 1000;
}

uint64_t outage_checkpoint_ms(const ControlState& state) {
  constexpr uint64_t kCheckpointsPerCountdown = 30;
  return std::max<uint64_t>(rebuild_after_ms(state) / kCheckpointsPerCountdown, 1000);
}

Outages outages_of(const ControlState& state) {
  Outages outages;
  for (auto record = state.others.lower_bound(std::string(kOutagePrefix));
       record != state.others.end() && record->first.starts_with(kOutagePrefix); ++record) {
    std::string_view key = std::string_view(record->first).substr(kOutagePrefix.size());
    std::string_view value = record->second;
    uint32_t number = 0;
    Outage outage;
    if (take_outage_number(&key, &number) && take_outage_number(&value, &outage.counted_ms) &&
        take_outage_number(&value, &outage.written_ms) && take_outage_number(&value, &outage.job)) {
      outages[number] = outage;
    }
  }
  return outages;
}

void set_outages(const Outages& outages, ControlState* state) {
  std::erase_if(state->others,
                [](const auto& record) { return record.first.starts_with(kOutagePrefix); });
  for (const auto& [number, outage] : outages) {
    state->others[std::string(kOutagePrefix) + std::to_string(number)] =
        std::to_string(outage.counted_ms) + ' ' + std::to_string(outage.written_ms) + ' ' +
        std::to_string(outage.job);
  }
}

bool is_running_rebuild(const Job& job) {
  return job.kind == JobKind::rebuild && job.state == JobState::running;
}

std::set<uint32_t> dead_members(const ControlState& state) {
  std::set<uint32_t> members;
  for (const auto& [id, job] : state.jobs) {
    if (is_running_rebuild(job)) members.insert(job.member);
  }
  return members;
}

}  // namespace grey::kv
