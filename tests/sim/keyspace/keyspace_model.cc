#include "keyspace/keyspace_model.h"

#include <algorithm>

#include "grey/glue/bytes.h"

namespace grey::sim {

namespace {

ModelResult model_range(const ModelKeys& keys, const ModelOperation& range) {
  ModelResult result;
  for (const auto& each : keys) {
    if (!range.covers(each.first)) continue;
    if (++result.count <= range.limit || range.limit == 0) result.items.insert(each);
  }
  return result;
}

bool model_holds(const ModelKeys& keys, const ModelOperation& compare) {
  return std::ranges::all_of(model_range(keys, compare).items, [&](const auto& each) {
    return each.second.mod_revision < compare.number;
  });
}

std::vector<ModelResult> run_model(const ModelHistory& history, const ModelRequest& request,
                                   int64_t next_revision, ModelKeys* keys) {
  std::vector<ModelResult> results;
  if (request.compare && !model_holds(*keys, *request.compare)) return results;
  for (const ModelOperation& each : request.operations) {
    const bool is_old = each.number != 0;
    if (is_old && !history.contains(each.number)) return {};
    results.push_back(model_range(is_old ? history.at(each.number) : *keys, each));
    if (each.verb == KvVersionedVerb::erase) {
      std::erase_if(*keys, [&each](const auto& key) { return each.covers(key.first); });
    } else if (each.verb == KvVersionedVerb::put) {
      results.back().count = 0;
      ModelItem& item = (*keys)[each.key];
      item = {each.value, item.version == 0 ? next_revision : item.create_revision, next_revision,
              item.version + 1, each.lease};
    }
  }
  return results;
}

}  // namespace

ModelItem model_item_of(const KvVersionedItem& item) {
  return {string_of(item.value), item.create_revision, item.mod_revision, item.version, item.lease};
}

bool explains(const ModelHistory& history, const ModelRequest& request, int64_t revision,
              const std::vector<ModelResult>& results, bool* wrote) {
  if (!history.contains(revision)) return false;
  return std::ranges::any_of(std::initializer_list<int64_t>{revision, revision - 1},
                             [&](int64_t base) {
                               if (!history.contains(base)) return false;
                               ModelKeys keys = history.at(base);
                               *wrote = base != revision;
                               return run_model(history, request, base + 1, &keys) == results &&
                                      keys == history.at(revision);
                             });
}

bool is_continuous(const ModelHistory& history, int64_t first, int64_t last) {
  while (first <= last && history.contains(first)) ++first;
  return first > last;
}

std::optional<ModelEvents> events_of(const ModelHistory& history, const ModelOperation& range,
                                     int64_t first, int64_t last) {
  ModelEvents events;
  for (int64_t revision = first; revision <= last; ++revision) {
    if (!history.contains(revision)) return std::nullopt;
    if (!history.contains(revision - 1)) continue;
    ModelKeys before = model_range(history.at(revision - 1), range).items;
    for (const auto& [key, item] : model_range(history.at(revision), range).items) {
      if (item.mod_revision == revision) events[{revision, key}] = {item, before[key]};
      before.erase(key);
    }
    for (const auto& [key, item] : before) events[{revision, key}] = {{"", 0, revision}, item};
  }
  return events;
}

}  // namespace grey::sim
