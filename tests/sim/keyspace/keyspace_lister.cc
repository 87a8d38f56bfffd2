#include "keyspace/keyspace_lister.h"

#include <algorithm>
#include <iterator>
#include <map>

#include "grey/glue/mark.h"
#include "shard/versioned/keyspace_command.h"

namespace grey::sim {

KeyspaceLister::KeyspaceLister(SimCluster* cluster, ChangeObserver* observer,
                               const KeyspaceTruth* truth)
    : cluster_(cluster), random_(cluster->world().random().branch()), truth_(truth) {
  observer->on_entry.emplace_back(
      [this](uint32_t, const CommittedEntry&, const EntryEffect&, const ShardReplay& replay) {
        leases_ = keyspace_leases_in(replay, truth_->name()).value_or(leases_);
        std::erase_if(constant_leases_, [this](int64_t id) { return !leases_.contains(id); });
        possible_leases_.insert(leases_.begin(), leases_.end());
      });
}

void KeyspaceLister::start() {
  list_lease_keys();
  begin_list();
}

void KeyspaceLister::fail(const std::string& violation) {
  cluster_->fail(violation + " in the keyspace " + truth_->name());
}

void KeyspaceLister::send(const ModelRequest& request, const KeyspaceResponder& done) {
  cluster_->after_ms(random_.between(1, 150), [=, this] {
    if (is_stopped_) return;
    const int64_t floor = request.consistency == KvConsistency::stale ? 0 : truth_->latest();
    send_keyspace_call(cluster_, &random_, truth_->name(), request,
                       [=, this](const KeyspaceResponse& response) {
                         if (response.code == KvCode::ok && response.status.revision < floor)
                           fail("a stale listing");
                         done(response);
                       });
  });
}

void KeyspaceLister::list_lease_keys() {
  int64_t lease = 1;
  if (!leases_.empty()) {
    lease = *std::next(leases_.begin(), static_cast<ptrdiff_t>(random_.below(leases_.size())));
  }
  send({{}, {{.verb = KvVersionedVerb::inspect_lease, .lease = lease, .flags = kKvWithItems}}},
       [this, lease](const KeyspaceResponse& response) {
         if (response.code == KvCode::ok) check_lease_keys(lease, response);
         list_lease_keys();
       });
}

void KeyspaceLister::check_lease_keys(int64_t lease, const KeyspaceResponse& response) {
  const int64_t first = response.status.revision;
  const int64_t last = truth_->latest();
  // The history lacks the states that a restore passes through.
  if (truth_->is_importing() || !is_continuous(truth_->history(), first, last)) return;
  std::map<std::string, int64_t> attached;  // in how many of the revisions
  for (int64_t revision = first; revision <= last; ++revision) {
    for (const auto& [key, item] : truth_->history().at(revision)) {
      if (item.lease == lease) ++attached[key];
    }
  }
  const ModelKeys& listed = response.results.at(0).items;
  for (const auto& [key, revisions] : attached) {
    if (revisions > last - first && !listed.contains(key)) fail("a lease's keys lack " + key);
  }
  for (const auto& [key, item] : listed) {
    if (!attached.contains(key)) fail("a lease's keys include the unattached " + key);
  }
  if (listed.size() > 1) GREY_MARK("sim: keyspace: steps: a lease lists several keys");
}

void KeyspaceLister::begin_list() {
  revision_ = 0;
  listed_.clear();
  random_.chance(50) ? list_leases() : read_part();
}

void KeyspaceLister::list_leases() {
  constant_leases_ = possible_leases_ = leases_;
  send({{}, {{KvVersionedVerb::list_leases}}}, [this](const KeyspaceResponse& response) {
    if (response.code != KvCode::ok) return begin_list();
    if (!std::ranges::includes(response.leases, constant_leases_) ||
        !std::ranges::includes(possible_leases_, response.leases)) {
      return fail("a snapshot has the wrong leases");
    }
    if (!response.leases.empty()) GREY_MARK("sim: keyspace: steps: a snapshot has leases");
    revision_ = response.status.revision;
    read_part();
  });
}

void KeyspaceLister::read_part() {
  const ModelOperation rest{.key = listed_.empty() ? "" : listed_.rbegin()->first + '\0',
                            .end = std::string(1, '\0'),
                            .number = revision_,
                            .limit = random_.between(1, 6),
                            .flags = kKvInParts};
  send({{}, {rest}, revision_ == 0 ? KvConsistency::linearizable : KvConsistency::stale},
       [this](const KeyspaceResponse& response) { part_read(response); });
}

void KeyspaceLister::part_read(const KeyspaceResponse& response) {
  if (response.code == kv::kRevisionCompacted && revision_ != 0 &&
      revision_ < truth_->compacted()) {
    GREY_MARK("sim: keyspace: steps: a compaction ends a list");
    return begin_list();
  }
  if (response.code == kv::kRevisionCompacted || response.code == kv::kFutureRevision) {
    return fail("a list is refused its revision " + std::to_string(revision_));
  }
  if (response.code == KvCode::bad_request || response.code == KvCode::too_large) {
    return fail("a list in parts is refused");
  }
  if (response.code != KvCode::ok) return read_part();
  if (revision_ == 0) revision_ = response.status.revision;
  for (const auto& each : response.results.at(0).items) {
    if (!listed_.insert(each).second) return fail("a list repeats " + each.first);
  }
  if (response.has_more) return read_part();
  const auto expected = truth_->history().find(revision_);
  if (expected == truth_->history().end() || expected->second != listed_) {
    return fail("a list differs from its revision " + std::to_string(revision_));
  }
  if (response.status.revision > revision_) GREY_MARK("sim: keyspace: steps: a list spans writes");
  begin_list();
}

}  // namespace grey::sim
