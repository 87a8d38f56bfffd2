#include "sampling/busiest.h"

namespace grey::kv {
namespace {

template <typename Name>
void add_rates(const RatesBy<Name>& rates, RatesBy<Name>* sums) {
  for (const auto& [name, rate] : rates) {
    LoadCounts& sum = (*sums)[name];
    sum.reads += rate.reads;
    sum.writes += rate.writes;
  }
}

template <typename Name>
void trim_rates(size_t limit, RatesBy<Name>* rates) {
  const auto kept = ranked(*rates, limit);
  *rates = RatesBy<Name>(kept.begin(), kept.end());
}

}  // namespace

void Busiest::add(const Busiest& other) {
  add_rates(other.keys, &keys);
  add_rates(other.clients, &clients);
}

void Busiest::trim(size_t limit) {
  trim_rates(limit, &keys);
  trim_rates(limit, &clients);
}

}  // namespace grey::kv
