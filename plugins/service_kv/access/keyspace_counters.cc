#include "access/keyspace_counters.h"

namespace grey::kv {

void KeyspaceCounters::count(uint32_t loop, std::string_view keyspace, RequestKind kind,
                             const char* code) {
  Counters& own = loops_[loop];
  auto entry = own.find(keyspace);
  if (entry == own.end()) entry = own.try_emplace(std::string(labels_.admit(keyspace))).first;
  auto& [name, counters] = *entry;
  for (const Counter& each : counters) {
    if (each.kind == kind && each.code == code) return each.instrument->add(1);
  }
  const std::string labels =
      keyspace_label(name) + ",operation=\"" + traits_of(kind).name + "\",code=\"" + code + '"';
  counters.push_back({kind, code,
                      Ref<Instrument>::adopt(meter_->instrument(
                          MetricKind::counter, "grey_kv_keyspace_requests_total",
                          "Requests of this node's clients to a keyspace, by operation and code.",
                          labels.c_str(), nullptr, 0))});
  counters.back().instrument->add(1);
}

}  // namespace grey::kv
