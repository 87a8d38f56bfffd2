#include "sampling/request_sampler.h"

#include <cmath>

#include "grey/common/text.h"
#include "grey/glue/address.h"
#include "grey/glue/bytes.h"
#include "grey/glue/crc32c.h"

namespace grey::kv {
namespace {

template <typename Name>
void add_period(const HeavyHitters<Name>& table, double scale, RatesBy<Name>* rates) {
  const auto scaled = [scale](uint64_t count) {
    return static_cast<uint64_t>(std::round(static_cast<double>(count) * scale));
  };
  for (const auto& entry : table.entries()) {
    LoadCounts& rate = (*rates)[entry.name];
    rate.reads += scaled(entry.counts.reads);
    rate.writes += scaled(entry.counts.writes);
  }
}

std::string sampled_text(std::string_view text) {
  std::string valid = to_utf8(std::string(text.substr(0, kMaxSampledNameBytes)));
  while (valid.size() > kMaxSampledNameBytes || !is_utf8(valid)) valid.pop_back();
  return valid;
}

}  // namespace

void RequestSampler::begin_period(uint64_t number) {
  period_ = number;
  samples_ = 0;
  current() = {number, {}, {}};
}

void RequestSampler::record_key(std::string_view key, uint32_t shard, bool is_write) {
  current().keys.add({crc32c(view_of(key)), shard, key.size() > kMaxSampledNameBytes,
                      std::string(key.substr(0, kMaxSampledNameBytes))},
                     is_write, weight_);
}

void RequestSampler::record_client(std::string_view identity, std::string_view address,
                                   bool is_write) {
  current().clients.add({sampled_text(host_of(address)), sampled_text(identity)}, is_write,
                        weight_);
}

Busiest RequestSampler::busiest(uint64_t now_ns) const {
  constexpr uint64_t kPeriodNs = uint64_t{1} << kPeriodBits;
  const uint64_t window_ns = (kPeriodCount - 1) * kPeriodNs + now_ns % kPeriodNs;
  const double scale = 1000 * 1e9 / static_cast<double>(window_ns);
  Busiest busiest;
  for (const Period& period : periods_) {
    if (period.number + kPeriodCount <= now_ns >> kPeriodBits) continue;
    add_period(period.keys, scale, &busiest.keys);
    add_period(period.clients, scale, &busiest.clients);
  }
  busiest.trim(kMaxBusiest);
  return busiest;
}

}  // namespace grey::kv
