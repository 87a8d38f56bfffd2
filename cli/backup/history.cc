#include "backup/history.h"

#include <algorithm>
#include <utility>

namespace greyctl::backups {

const Records& History::records_of(const Full& full) const {
  static const Records none;
  const auto chain = full.anchor ? chains.find(full.anchor->chain) : chains.end();
  return chain == chains.end() ? none : chain->second;
}

bool History::has_base(uint64_t chain) const {
  return std::ranges::any_of(
      fulls, [chain](const Full& full) { return full.anchor && full.anchor->chain == chain; });
}

std::vector<History> list_histories(ObjectStore& store, const std::string& cluster) {
  std::map<std::string, std::vector<Full>> fulls;
  store.list(cluster.empty() ? "full/" : "full/" + cluster + "/", "", [&](std::string_view name) {
    if (const auto full = parse_full_name(name)) fulls[full->cluster].push_back(*full);
  });
  std::vector<History> histories;
  for (auto& [id, list] : fulls) {
    std::ranges::sort(list, {}, &Full::stamp);
    histories.push_back({id, std::move(list), {}});
  }
  std::ranges::sort(histories, {}, [](const History& each) { return each.fulls.back().stamp; });
  return histories;
}

History list_history(ObjectStore& store, const std::string& cluster) {
  std::vector<History> histories = list_histories(store, cluster);
  return histories.empty() ? History{cluster, {}, {}} : std::move(histories.front());
}

void list_all_chains(ObjectStore& store, History& history) {
  history.chains.clear();
  store.list("chains/" + history.cluster + "/", "", [&](std::string_view name) {
    const auto entry = parse_record_name(name);
    if (entry) history.chains[entry->chain].push_back(entry->record);
  });
  for (auto& [id, records] : history.chains) std::ranges::sort(records);
}

Records list_chain_from(ObjectStore& store, const std::string& cluster, const Anchor& anchor) {
  Records records;
  store.list(chain_directory(cluster, anchor.chain),
             chain_position(cluster, anchor.chain, anchor.sequence), [&](std::string_view name) {
               if (const auto entry = parse_record_name(name)) records.push_back(entry->record);
             });
  std::ranges::sort(records);
  return records;
}

std::vector<bool> reachable_from(const Anchor& anchor, const Records& records) {
  std::vector<bool> reachable(records.size());
  uint64_t sequence = anchor.sequence;
  // The reachable increments at `sequence`, and at the one before.
  std::vector<uint64_t> current{anchor.id};
  std::vector<uint64_t> previous;
  for (size_t i = 0; i < records.size(); ++i) {
    const Record& record = records[i];
    if (record.sequence < sequence) continue;
    if (record.sequence > sequence) {
      if (record.sequence != ++sequence || current.empty()) break;
      previous = std::exchange(current, {});
    }
    const auto& parents = record.is_increment() ? previous : current;
    reachable[i] = std::ranges::find(parents, record.parent) != parents.end();
    if (reachable[i] && record.is_increment()) current.push_back(record.stamp.id);
  }
  return reachable;
}

}  // namespace greyctl::backups
