#include "keyspace/history_checker.h"

#include <algorithm>
#include <utility>

#include "grey/glue/mark.h"
#include "shard/versioned/keyspace_keys.h"
#include "sim_variety.h"

namespace grey::sim {

HistoryLimitChecker::HistoryLimitChecker(SimCluster* cluster, const std::string& name)
    : cluster_(cluster), name_(name), root_(keyspace_root(name)) {
  cluster->observe_entries([this](uint32_t, uint32_t, const CommittedEntry&) {
    const uint32_t level = cluster_->members_judge().state().cluster.level;
    highest_level_ = std::max(highest_level_, level);
  });
}

void HistoryLimitChecker::applied(uint32_t group, const CommittedEntry& entry,
                                  const kv::KeyspaceState& state, const ShardReplay& replay) {
  const Measurement before =
      std::exchange(last_, {group, entry.index, state, last_.has_older_revisions});
  const bool follows = before.group == group && before.index + 1 == entry.index;
  if (!follows || state.written != before.state.written) measure(replay.records());
  const ByteView payload = view_of(entry.payload);
  kv::KeyspaceCommand command;
  if (kv::keyspace_command_head(payload).root != root_ ||
      !kv::decode_keyspace_command(payload, &command) || !command.limits) {
    return;
  }
  if (highest_level_ < kv::kKeyspaceLimitsLevel) return fail("has limits below feature level 5");
  if (command.first().verb >= kv::kBeginImport) return;  // it compacts everything
  if (follows && state.status.revision == before.state.status.revision + 1 &&
      state.written != before.state.written) {
    check_write(*command.limits, before.state);
  }
}

void HistoryLimitChecker::measure(const EnginePartition::Records& records) {
  const KvKeyspaceStatus& status = last_.state.status;
  std::map<int64_t, uint64_t> sizes;  // by revision
  const std::string changes_end = kv::change_bound(root_, INT64_MAX);
  for (auto each = records.lower_bound(kv::change_bound(root_, 0));
       each != records.end() && each->first < changes_end; ++each) {
    sizes[kv::decode_change_key(root_, each->first).revision] +=
        each->first.size() + each->second.size();
  }
  const std::string versions = kv::old_version_bound(root_);
  for (auto each = records.lower_bound(versions);
       each != records.end() && each->first.starts_with(versions); ++each) {
    std::string key;
    int64_t replaced_at = 0;
    if (!kv::decode_old_version_key(each->first, &key, &replaced_at)) {
      return fail("has a malformed old version");
    }
    sizes[replaced_at] += each->first.size() + each->second.size();
  }
  uint64_t total = 0;
  for (const auto& [revision, bytes] : sizes) {
    total += bytes;
    revision_bytes_[revision] = std::max(revision_bytes_[revision], bytes);
  }
  last_.has_older_revisions = !sizes.empty() && sizes.begin()->first < status.revision;
  if (total != status.history_bytes) {
    fail("has " + std::to_string(total) + " bytes, but reports " +
         std::to_string(status.history_bytes));
  }
}

void HistoryLimitChecker::check_write(const kv::KeyspaceLimits& limits,
                                      const kv::KeyspaceState& before) {
  const KvKeyspaceStatus& status = last_.state.status;
  const uint64_t limit = limits.history_bytes;
  if (limit != 0 && status.history_bytes > limit) {
    if (last_.has_older_revisions) return fail("exceeds its limit after a write");
    GREY_MARK("sim: keyspace: one revision exceeds the history's limit");
  }
  if (status.compacted == before.status.compacted) return;
  // A write may erase an eighth of the limit more than necessary.
  const uint64_t with_last_erased = status.history_bytes + revision_bytes_[status.compacted - 1];
  if (limit == 0 || with_last_erased <= limit - limit / 8) fail("is compacted too early");
}

bool HistoryLimitChecker::is_bounded() const {
  const uint64_t limit = largest_keyspace_history(cluster_->options());
  return limit == 0 || last_.state.status.history_bytes <= limit || !last_.has_older_revisions;
}

void HistoryLimitChecker::fail(const std::string& violation) {
  cluster_->fail("the history of the keyspace " + name_ + " " + violation);
}

}  // namespace grey::sim
