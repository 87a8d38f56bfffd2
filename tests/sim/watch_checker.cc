#include "watch_checker.h"

#include <algorithm>
#include <utility>

namespace grey::sim {

WatchChecker::WatchChecker(const ChangeLog* log, WatchScope scope)
    : log_(log), scope_(std::move(scope)), requested_at_(log->changes().size()) {}

void WatchChecker::opened() {
  if (!std::exchange(opened_, true) && !scope_.initial) live_from_ = log_->changes().size();
}

std::string WatchChecker::synced() {
  if (!opened_ || is_live()) return "synced without a listing in progress";
  live_from_ = log_->changes().size();
  return "";
}

std::string WatchChecker::accept(const WatchBatch& batch) {
  if (!opened_) return "events before the watch is open";
  if (batch.events.empty()) return "an empty batch";
  if (batch.token.empty() == is_live()) {
    return is_live() ? "a batch without a token" : "a token during the listing";
  }
  std::vector<size_t> positions;
  for (const WatchEvent& event : batch.events) {
    if (!scope_.covers(event.key)) return "not watched: " + describe(event);
    const auto position = log_->find(event);
    if (!position) return "never applied: " + describe(event);
    // A touch changes the lease without an event, so a listing may report another one.
    const WatchEvent& applied = at(*position).event;
    if (batch.listed ? event.value != applied.value : event != applied) {
      return "wrong value or lease: " + describe(event);
    }
    std::string violation = batch.listed ? accept_listed(*position) : accept_change(*position);
    if (!violation.empty()) return violation;
    positions.push_back(*position);
  }
  if (batch.listed) return "";
  const std::string violation = check_whole_entries(positions.front(), positions.back());
  return violation.empty() ? check_transaction(batch, positions) : violation;
}

std::string WatchChecker::accept_listed(size_t position) {
  const WatchEvent& event = at(position).event;
  if (is_live() || event.type != KvEventType::put) return "wrongly listed: " + describe(event);
  if (!mirror_.emplace(event.key, position).second) return "repeated: " + describe(event);
  const auto next = log_->next(position);
  return next && *next < requested_at_ ? "stale listing: " + describe(event) : "";
}

// During a listing, changes to keys that are not listed yet are left out.
size_t WatchChecker::required_from(uint32_t shard) const {
  const auto last = delivered_.find(shard);
  if (last == delivered_.end()) {
    const auto parent = log_->parent_of(shard);
    return parent ? required_from(*parent) : live_from_;
  }
  return scope_.initial ? std::max(last->second + 1, live_from_) : last->second + 1;
}

std::string WatchChecker::accept_change(size_t position) {
  const Change& change = at(position);
  const auto last = delivered_.find(change.shard);
  if ((last != delivered_.end() && position <= last->second) ||
      (forked_.contains(change.shard) && !is_optional(position))) {
    return "repeated or out of order: " + describe(change.event);
  }
  if (position < requested_at_) return "older than the watch: " + describe(change.event);
  std::string violation = check_skipped(change.shard, position);
  for (auto parent = log_->parent_of(change.shard);
       violation.empty() && parent && forked_.insert(*parent).second;
       parent = log_->parent_of(*parent)) {
    violation = check_skipped(*parent, position);
  }
  if (!violation.empty()) return violation;
  if (scope_.initial) violation = check_predecessor(position);
  delivered_[change.shard] = position;
  mirror_[change.event.key] = position;
  return violation;
}

std::string WatchChecker::check_skipped(uint32_t shard, size_t position) const {
  for (size_t skipped = required_from(shard); skipped < position; ++skipped) {
    if (at(skipped).shard == shard && scope_.covers(at(skipped).event.key)) {
      return "missed: " + describe(at(skipped).event);
    }
  }
  return "";
}

// The listing and the changes must join without a gap or an overlap, key by key.
std::string WatchChecker::check_predecessor(size_t position) const {
  const WatchEvent& event = at(position).event;
  const auto known = mirror_.find(event.key);
  if (known != mirror_.end() && known->second >= position) return "repeated: " + describe(event);
  const auto previous = log_->previous(position);
  if (!previous) return "";
  // A listing leaves out a key that has expired and is not swept yet.
  const bool joins = known != mirror_.end() ? known->second == *previous
                                            : at(*previous).event.type != KvEventType::put ||
                                                  event.type == KvEventType::expired;
  return joins ? "" : "missed: " + describe(at(*previous).event);
}

// An entry that resolves several transactions has a batch for each of them.
std::string WatchChecker::check_whole_entries(size_t first, size_t last) const {
  const auto together = [this](size_t a, size_t b) {
    return at(a).shard == at(b).shard && at(a).index == at(b).index && at(a).txn == at(b).txn;
  };
  size_t begin = first;
  size_t end = last + 1;
  while (begin > 0 && together(begin - 1, first)) --begin;
  while (end < log_->changes().size() && together(end, last)) ++end;
  for (size_t position = begin; position < end; ++position) {
    if ((position >= first && position <= last) || is_optional(position)) continue;
    if (scope_.covers(at(position).event.key)) {
      return "missed in its entry's batch: " + describe(at(position).event);
    }
  }
  return "";
}

std::string WatchChecker::check_transaction(const WatchBatch& batch,
                                            const std::vector<size_t>& positions) {
  const Change& first = at(positions.front());
  for (const size_t position : positions) {
    if (at(position).shard != first.shard || at(position).txn != first.txn) {
      return "a batch mixes shards or transactions: " + describe(at(position).event);
    }
  }
  if (first.txn.empty() != (batch.txn_shards <= 1)) {
    return "wrong number of shards: " + describe(first.event);
  }
  if (first.txn.empty()) return "";
  const std::string id = batch.txn_id + " of " + std::to_string(batch.txn_shards);
  const bool agrees = txn_ids_.emplace(first.txn, id).first->second == id;
  return agrees ? "" : "a transaction's parts have different ids: " + describe(first.event);
}

const Change* WatchChecker::first_pending() const {
  size_t from = live_from_;
  for (const auto& [shard, last] : delivered_) from = std::min(from, required_from(shard));
  for (size_t position = from; position < log_->changes().size(); ++position) {
    const Change& change = at(position);
    if (scope_.covers(change.event.key) && position >= required_from(change.shard)) return &change;
  }
  return nullptr;
}

std::string WatchChecker::compare_mirror(const StoreContent& store) const {
  for (const auto& [key, position] : mirror_) {
    const WatchEvent& last = at(position).event;
    const auto stored = store.find(key);
    const bool equal = stored == store.end() ? last.type != KvEventType::put
                                             : last.type == KvEventType::put &&
                                                   last.revision == stored->second.revision &&
                                                   last.value == stored->second.value;
    if (!equal) return "the store differs from the last event: " + describe(last);
  }
  for (const auto& [key, put] : store) {
    if (scope_.initial && scope_.covers(key) && !mirror_.contains(key)) {
      return "missed: " + describe(put);
    }
  }
  return "";
}

}  // namespace grey::sim
