#include "cluster/document_values.h"
#include "diagnostics/fact_documents.h"
#include "grey/common/base64.h"
#include "grey/common/text.h"

namespace grey::kv {
namespace {

constexpr size_t kListedBusiest = 20;

boost::json::object with_rates(boost::json::object entry, const LoadCounts& rates) {
  entry["reads_per_s"] = thousandths(rates.reads);
  entry["writes_per_s"] = thousandths(rates.writes);
  return entry;
}

boost::json::object busy_key_json(const SampledKey& key, bool is_readable) {
  boost::json::object out;
  if (!is_readable) {
    out["key"] = nullptr;
  } else if (is_utf8(key.bytes)) {
    out["key"] = key.bytes;
  } else {
    out["key_base64"] = to_base64(key.bytes);
  }
  if (is_readable && key.truncated) out["truncated"] = true;
  out["shard"] = key.shard;
  return out;
}

}  // namespace

Busiest busiest_of(const SurveyedCluster& cluster) {
  Busiest sum;
  for (const auto& [number, node] : cluster.nodes) {
    if (node.facts.traffic.busiest) sum.add(*node.facts.traffic.busiest);
  }
  sum.trim(kListedBusiest);
  return sum;
}

Document with_busiest(Document stats, const Busiest& busiest, const ReadableKeys& may_read) {
  boost::json::array keys;
  for (const auto& [key, rates] : ranked(busiest.keys, kListedBusiest)) {
    keys.push_back(with_rates(busy_key_json(key, may_read(key.bytes)), rates));
  }
  boost::json::array clients;
  for (const auto& [client, rates] : ranked(busiest.clients, kListedBusiest)) {
    clients.push_back(
        with_rates({{"identity", client.identity}, {"address", client.address}}, rates));
  }
  // Appended as text, so that the large shared part is serialized once for all callers.
  stats.json.pop_back();
  stats.json += R"(,"busiest_keys":)" + boost::json::serialize(keys) + R"(,"busiest_clients":)" +
                boost::json::serialize(clients) + "}";
  return stats;
}

}  // namespace grey::kv
