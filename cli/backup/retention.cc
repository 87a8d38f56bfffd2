#include "backup/retention.h"

#include <algorithm>
#include <functional>
#include <set>

#include "repository/in_order.h"
#include "repository/upload.h"

namespace greyctl::backups {
namespace {

// The time of the oldest backup to keep; 0 if there are too few.
uint64_t oldest_kept_ms(const History& history, const Full& verified, const Retention& retention) {
  if (retention.keep == 0) return 0;
  // The margin allows for clock differences between the agent and the nodes.
  const uint64_t span_ms =
      (retention.keep - 1) * static_cast<uint64_t>(retention.every.count()) / 10 * 9;
  uint64_t count = 0;
  for (auto full = history.fulls.rbegin(); full != history.fulls.rend(); ++full) {
    if (full->stamp > verified.stamp) continue;
    if (full->anchor.has_value() != verified.anchor.has_value()) continue;
    if (++count >= retention.keep && full->stamp.time_ms + span_ms <= verified.stamp.time_ms) {
      return full->stamp.time_ms;
    }
  }
  return 0;
}

uint64_t abandoned_before_ms(uint64_t time_ms) {
  return std::max(time_ms, kAbandonedAfterMs) - kAbandonedAfterMs;
}

// Pieces look abandoned if a listing omits their manifests.
History checked_history(ObjectStore& store, const std::string& cluster,
                        const std::optional<Full>& known) {
  History history = list_history(store, cluster);
  const auto is_known = [&](const Full& full) { return full.stamp == known->stamp; };
  if (known && std::ranges::none_of(history.fulls, is_known)) {
    throw Failure(kFailed, "the repository's listing lacks the backup that was just stored");
  }
  list_all_chains(store, history);
  return history;
}

bool is_wanted(const Record& record, uint64_t horizon_ms) {
  return record.kind != Record::Kind::ended && record.stamp.time_ms >= horizon_ms;
}

// Marks the wanted records that `base` restores. Returns whether no other base had marked one.
bool serves_more(const Full& base, const Records& records, uint64_t horizon_ms,
                 std::vector<bool>& served) {
  const std::vector<bool> reachable = reachable_from(*base.anchor, records);
  served.resize(records.size());
  bool has_marked = false;
  for (size_t i = 0; i < records.size(); ++i) {
    if (served[i] || !reachable[i]) continue;
    served[i] = is_wanted(records[i], std::max(horizon_ms, base.stamp.time_ms));
    has_marked = has_marked || served[i];
  }
  return has_marked;
}

void remove_all(ObjectStore& store, size_t count, const std::function<std::string(size_t)>& name) {
  const auto remove = [&](size_t index) { return store.remove(name(index)), true; };
  load_in_order(count, kSmallRequests, remove, [](size_t, bool) {});
}

// Deletes the pieces of expired manifests, and old ones that never got a manifest.
void remove_pieces(ObjectStore& store, const History& history, const Expired& expired,
                   uint64_t abandoned_ms) {
  std::map<Stamp, std::vector<uint64_t>> uploads;
  store.list("data/" + history.cluster + "/", "", [&](std::string_view name) {
    if (const auto piece = parse_piece_name(name)) uploads[piece->stamp].push_back(piece->number);
  });
  const auto with_pieces = [&uploads](const auto& contents) {
    std::set<Stamp> stamps;
    for (const Full& full : contents.fulls) stamps.insert(full.stamp);
    for (const auto& [chain, records] : contents.chains) {
      for (const Record& record : records) {
        if (uploads.contains(record.stamp)) stamps.insert(record.stamp);
      }
    }
    return stamps;
  };
  const std::set<Stamp> known = with_pieces(history);
  const std::set<Stamp> deleted = with_pieces(expired);
  for (const auto& upload : uploads) {
    const Stamp& stamp = upload.first;
    const bool is_abandoned = !known.contains(stamp) && stamp.time_ms < abandoned_ms;
    if (!is_abandoned && !deleted.contains(stamp)) continue;
    remove_all(store, upload.second.size(), [&](size_t index) {
      return object_name(Piece{history.cluster, stamp, upload.second[index]});
    });
  }
}

void remove_partial_files(ObjectStore& store, uint64_t abandoned_ms) {
  std::vector<std::string> names;
  store.list("partial/", "", [&](std::string_view name) {
    const auto stamp = parse_partial_name(name);
    if (stamp && stamp->time_ms < abandoned_ms) names.emplace_back(name);
  });
  for (const std::string& name : names) store.remove(name);
}

// The part of the history that a manual backup's retention governs.
History manual_history(const History& history, const Retention& retention) {
  const bool has_agent = retention.may_have_agent ||
                         std::ranges::count(history.fulls, Origin::scheduled, &Full::origin) != 0;
  History manual{history.cluster, history.fulls, {}};
  if (has_agent) {
    std::erase_if(manual.fulls, [](const Full& full) { return full.origin() != Origin::manual; });
  }
  return manual;
}

Expired expired_in(const History& history, const Full& verified, const Retention& retention) {
  const uint64_t cutoff_ms = oldest_kept_ms(history, verified, retention);
  // Every point from then on stays restorable. A plain backup says nothing about whether an agent
  // is still extending a chain, so it only expires chains that are long past.
  const uint64_t horizon_ms =
      verified.anchor ? cutoff_ms
                      : std::min(cutoff_ms, abandoned_before_ms(verified.stamp.time_ms));
  Expired expired;
  std::map<uint64_t, std::vector<bool>> served;
  std::map<uint64_t, uint64_t> first_needed;  // For each chain with a kept base, a sequence.
  for (auto full = history.fulls.rbegin(); full != history.fulls.rend(); ++full) {
    const auto& anchor = full->anchor;
    const bool is_needed =
        anchor && serves_more(*full, history.records_of(*full), horizon_ms, served[anchor->chain]);
    if (!is_needed && full->stamp.time_ms < (anchor ? horizon_ms : cutoff_ms)) {
      expired.fulls.push_back(*full);
    } else if (anchor) {
      uint64_t& first = first_needed.emplace(anchor->chain, anchor->sequence).first->second;
      first = std::min(first, anchor->sequence);
    }
  }
  for (const auto& [chain, records] : history.chains) {
    const auto needed = first_needed.find(chain);
    const auto is_recent = [&](const Record& record) { return is_wanted(record, horizon_ms); };
    // The first base of a recent chain may still be uploading.
    if (needed == first_needed.end() && std::ranges::any_of(records, is_recent)) continue;
    for (const Record& record : records) {
      const bool is_unused =
          needed == first_needed.end() || (record.sequence < needed->second && !is_recent(record));
      if (is_unused && horizon_ms != 0) expired.chains[chain].push_back(record);
    }
  }
  return expired;
}

}  // namespace

Expired find_expired(const History& history, const Full& verified, const Retention& retention) {
  if (verified.origin() == Origin::manual) {
    return expired_in(manual_history(history, retention), verified, retention);
  }
  History scheduled = history;
  std::erase_if(scheduled.fulls, [](const Full& full) { return full.origin() == Origin::manual; });
  return expired_in(scheduled, verified, retention);
}

size_t prune(ObjectStore& store, const Full& verified, const Retention& retention) {
  const History history = checked_history(store, verified.cluster, verified);
  const Expired expired = find_expired(history, verified, retention);
  for (auto full = expired.fulls.rbegin(); full != expired.fulls.rend(); ++full) {
    store.remove(object_name(*full));
  }
  for (const auto& chain : expired.chains) {
    remove_all(store, chain.second.size(), [&](size_t index) {
      return object_name(ChainRecord{history.cluster, chain.first, chain.second[index]});
    });
  }
  const uint64_t abandoned_ms = abandoned_before_ms(verified.stamp.time_ms);
  remove_pieces(store, history, expired, abandoned_ms);
  remove_partial_files(store, abandoned_ms);
  return expired.fulls.size();
}

void prune_abandoned(ObjectStore& store, const std::string& cluster,
                     const std::optional<Full>& known, uint64_t time_ms) {
  remove_pieces(store, checked_history(store, cluster, known), {}, abandoned_before_ms(time_ms));
  remove_partial_files(store, abandoned_before_ms(time_ms));
}

}  // namespace greyctl::backups
