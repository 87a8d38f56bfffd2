#include "keyspace/keyspace_workload.h"

#include <algorithm>
#include <iterator>

#include "grey/glue/mark.h"
#include "grey/kv_leases.h"
#include "grey/kv_watch.h"
#include "shard/versioned/keyspace_command.h"
#include "sim_variety.h"

namespace grey::sim {

namespace {

constexpr uint64_t kKeyspaceKeys = 12;
constexpr uint64_t kQuietKeyspaceKeys = 3;
constexpr int64_t kKeyspaceCandidates = 3;
constexpr int64_t kLeaseIdsPerClient = 1'000'000;

std::string keyspace_key(uint64_t number) {
  return {'k', static_cast<char>('a' + number)};
}

std::string quiet_keyspace_key(uint64_t number) {
  return {'q', static_cast<char>('a' + number)};
}

}  // namespace

KeyspaceWorkload::KeyspaceWorkload(SimCluster* cluster, ChangeObserver* observer,
                                   const std::string& name)
    : cluster_(cluster),
      random_(cluster->world().random().branch()),
      truth_(cluster, observer, name) {
  watchers_.emplace_back(cluster, &truth_, ModelOperation{.key = "k", .end = "l"});
  watchers_.emplace_back(cluster, &truth_, choose_range(KvVersionedVerb::range));
  if (has_quiet_keyspace_keys(cluster->options().seed)) {
    for (uint64_t number = 0; number < kQuietKeyspaceKeys; ++number) {
      const ModelOperation range{.key = quiet_keyspace_key(number), .end = number == 1 ? "r" : ""};
      watchers_.emplace_back(cluster, &truth_, range).rewind_often();
    }
  }
  if (restores_keyspaces(cluster->options().seed)) restorer_.emplace(cluster, &truth_);
  if (!has_multistep_requests(cluster->options())) return;
  lister_.emplace(cluster, observer, &truth_);
  for (int64_t number = 1; number <= kKeyspaceCandidates; ++number) {
    candidates_.emplace_back(cluster, &truth_, number * kLeaseIdsPerClient);
  }
}

void KeyspaceWorkload::start() {
  for (KeyspaceWatcher& watcher : watchers_) watcher.start();
  if (restorer_) restorer_->start();
  if (lister_) lister_->start();
  for (KeyspaceCandidate& candidate : candidates_) candidate.start();
}

void KeyspaceWorkload::stop() {
  for (KeyspaceWatcher& watcher : watchers_) watcher.settle_down();
  if (restorer_) restorer_->stop();
  if (lister_) lister_->stop();
  for (KeyspaceCandidate& candidate : candidates_) candidate.stop();
}

void KeyspaceWorkload::finish() {
  for (KeyspaceWatcher& watcher : watchers_) watcher.finish();
}

void KeyspaceWorkload::step() {
  random_.chance(85) ? send_transaction() : send_upkeep();
}

ModelOperation KeyspaceWorkload::choose_range(KvVersionedVerb verb) {
  const uint64_t first = random_.below(kKeyspaceKeys);
  const uint64_t longest = verb == KvVersionedVerb::range ? kKeyspaceKeys : 3;
  return {verb, keyspace_key(first),
          random_.chance(40) ? "" : keyspace_key(first + random_.between(1, longest))};
}

int64_t KeyspaceWorkload::choose_revision() {
  const ModelHistory& history = truth_.history();
  if (history.empty()) return 0;
  const uint64_t age = random_.below(std::min<uint64_t>(history.size(), 20));
  return std::next(history.rbegin(), static_cast<ptrdiff_t>(age))->first;
}

// Some exceed a write's first allowance alone, and the others together.
std::string KeyspaceWorkload::choose_value() {
  std::string value = "v" + std::to_string(++values_);
  if (has_large_keyspace_values(cluster_->options().seed) && random_.chance(15)) {
    value.append(random_.between(kv::kFirstAllowanceBytes / 4, kv::kFirstAllowanceBytes * 5 / 4),
                 kLabelPadding);
  }
  return value;
}

ModelOperation KeyspaceWorkload::choose_operation(bool may_write) {
  if (may_write && has_quiet_keyspace_keys(cluster_->options().seed) && random_.chance(30)) {
    const std::string key = quiet_keyspace_key(random_.below(kQuietKeyspaceKeys));
    const bool exists =
        !truth_.history().empty() && truth_.history().rbegin()->second.contains(key);
    if (exists && random_.chance(70)) return {.verb = KvVersionedVerb::erase, .key = key};
    return {.verb = KvVersionedVerb::put, .key = key, .value = choose_value()};
  }
  if (may_write && random_.chance(75)) {
    return {.verb = KvVersionedVerb::put,
            .key = keyspace_key(random_.below(kKeyspaceKeys)),
            .value = choose_value(),
            .lease = random_.chance(25) ? leases_ : 0};
  }
  if (may_write) return choose_range(KvVersionedVerb::erase);
  ModelOperation range = choose_range(KvVersionedVerb::range);
  if (random_.chance(50)) range.number = choose_revision();
  range.limit = random_.below(4);
  return range;
}

void KeyspaceWorkload::send(const ModelRequest& request, const KeyspaceResponder& done) {
  const auto traced = [=, this](const KeyspaceResponse& response) {
    std::string line = "client: keyspace " + truth_.name() + ":";
    for (const ModelOperation& each : request.operations) {
      line += " verb " + std::to_string(static_cast<uint32_t>(each.verb)) + " " + each.key + ".." +
              each.end + " " + label_of(each.value) + " @" + std::to_string(each.number) + ";";
    }
    cluster_->trace(line + " code " + std::to_string(static_cast<uint32_t>(response.code)) +
                    ", revision " + std::to_string(response.status.revision));
    // The service must repeat a write that exceeds its allowance.
    if (response.code == KvCode::bad_request || response.code == KvCode::too_large ||
        response.code == kv::kOverAllowance) {
      cluster_->fail("a valid keyspace request was rejected");
    }
    done(response);
  };
  send_keyspace_call(cluster_, &random_, truth_.name(), request, traced);
}

void KeyspaceWorkload::send_transaction() {
  ModelRequest request;
  if (random_.chance(30) && truth_.latest() != 0) {
    request.compare = choose_range(KvVersionedVerb::compare);
    request.compare->number = choose_revision();
  }
  for (uint64_t left = random_.chance(50) ? 1 : random_.between(2, 4); left > 0; --left) {
    const ModelOperation next = choose_operation(random_.chance(55));
    // As in etcd, a transaction does not delete a key that it has put.
    const bool overlaps =
        next.verb != KvVersionedVerb::range &&
        std::ranges::any_of(request.operations, [&next](const ModelOperation& each) {
          return each.verb != KvVersionedVerb::range &&
                 (next.covers(each.key) || each.covers(next.key));
        });
    if (!overlaps) request.operations.push_back(next);
  }
  send(request, [this, request, floor = truth_.latest()](const KeyspaceResponse& response) {
    response.code == KvCode::ok ? check_transaction(request, floor, response)
                                : check_refusal(request, response);
  });
}

// `floor` was committed before the request was sent.
void KeyspaceWorkload::check_transaction(const ModelRequest& request, int64_t floor,
                                         const KeyspaceResponse& response) {
  const int64_t revision = response.status.revision;
  const std::string where =
      " in the keyspace " + truth_.name() + " at revision " + std::to_string(revision);
  bool wrote = false;
  if (!explains(truth_.history(), request, revision, response.results, &wrote)) {
    return cluster_->fail("the model has another result" + where);
  }
  if (revision < floor) return cluster_->fail("a stale result" + where);
  const bool has_put = std::ranges::any_of(request.operations, [](const ModelOperation& each) {
    return each.verb == KvVersionedVerb::put;
  });
  if (wrote && has_put && !acknowledged_.insert(revision).second)
    cluster_->fail("two writes" + where);
  if (wrote && request.operations.size() > 1) GREY_MARK("sim: keyspace: a transaction writes");
}

void KeyspaceWorkload::check_refusal(const ModelRequest& request,
                                     const KeyspaceResponse& response) {
  if (response.code == KvCode::unknown_outcome) return;
  bool reads_compacted = false;
  for (const ModelOperation& each : request.operations) {
    if (each.verb == KvVersionedVerb::put) refused_values_.push_back(label_of(each.value));
    reads_compacted = reads_compacted || (each.number != 0 && each.number < truth_.compacted());
  }
  const auto code = static_cast<uint32_t>(response.code);
  if (code == kKvFutureRevision || (code == kKvCompacted && !reads_compacted)) {
    cluster_->fail("the keyspace " + truth_.name() + " refuses a revision that it has");
  }
}

void KeyspaceWorkload::send_upkeep() {
  // A watch outlasts only the compactions that the cluster makes by itself.
  const uint32_t compaction_percent = has_quiet_keyspace_keys(cluster_->options().seed) ? 2 : 40;
  ModelOperation operation{.verb = KvVersionedVerb::grant, .lease = leases_};
  if (leases_ == 0 || random_.chance(40)) {
    operation.number = static_cast<int64_t>(random_.between(kMinLeaseTtlMs, 3 * kMinLeaseTtlMs));
    operation.lease = ++leases_;
  } else if (random_.chance(compaction_percent) && truth_.latest() != 0) {
    operation = {.verb = KvVersionedVerb::compact, .number = choose_revision()};
  } else {
    operation.verb = random_.chance(50) ? KvVersionedVerb::keep_alive : KvVersionedVerb::revoke;
  }
  ModelRequest request{{}, {operation}};
  if (operation.verb == KvVersionedVerb::keep_alive && leases_ % 2 == 0) {
    request.operations.push_back({.verb = operation.verb, .lease = leases_ - 1});
  }
  send(request, [this, operation](const KeyspaceResponse& response) {
    if (response.results.size() > 1) GREY_MARK("sim: keyspace: one entry renews two leases");
    if (response.code != KvCode::ok || operation.verb != KvVersionedVerb::revoke) return;
    const auto keys = truth_.history().find(response.status.revision);
    const auto is_attached = [&](const auto& key) { return key.second.lease == operation.lease; };
    if (keys == truth_.history().end() || std::ranges::any_of(keys->second, is_attached)) {
      cluster_->fail("a key of the keyspace " + truth_.name() +
                     " outlives the revoke of its lease");
    }
  });
}

std::string KeyspaceWorkload::wind_up() const {
  for (const std::string& value : refused_values_) {
    if (truth_.was_written(value))
      return "the keyspace " + truth_.name() + " has the refused " + value;
  }
  if (truth_.is_importing()) return "the restore of the keyspace " + truth_.name() + " never ends";
  if (!truth_.has_bounded_history()) {
    return "the history of the keyspace " + truth_.name() + " stays above its limit";
  }
  if (truth_.latest() == 0 || std::ranges::all_of(watchers_, &KeyspaceWatcher::is_current))
    return "";
  return "a watch of the keyspace " + truth_.name() + " stays behind";
}

}  // namespace grey::sim
