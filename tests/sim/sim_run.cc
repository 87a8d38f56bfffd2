#include "sim_run.h"

#include <algorithm>
#include <cstdio>
#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "encryption/encryption_operator.h"
#include "kv_actors.h"
#include "membership_checker.h"
#include "nemesis.h"
#include "rebuild/rebuild_script.h"
#include "restore/restored_keys.h"
#include "rolling_restart.h"
#include "run_report.h"
#include "sim_client.h"
#include "sim_variety.h"
#include "split/split_operator.h"
#include "stranded_members.h"
#include "txn_clients.h"
#include "watch_clients.h"

namespace grey::sim {

using testkit::kMillisecondNs;
using testkit::kSecondNs;

namespace {

constexpr uint32_t kClients = 8;
constexpr uint64_t kCheckEveryNs = 100 * kMillisecondNs;
constexpr uint64_t kFormNs = 20 * kSecondNs;     // for a cluster to be formed, half of it slowly
constexpr uint64_t kRecoverNs = 40 * kSecondNs;  // for it to be whole again after the last fault
// For members to come and go that were asked to, and for their replicas to be evened out. A shard
// is moved for that once in ten minutes at most.
constexpr uint64_t kSettleNs = 1500 * kSecondNs;
constexpr uint64_t kDrainNs = 4 * kSecondNs;  // for requests in flight to time out
constexpr uint64_t kSilenceNs = 3 * kSecondNs;
constexpr uint64_t kStillNs = 30 * kSecondNs;
constexpr uint64_t kStillAfterSplitsNs = 5 * kSecondNs;  // with a fixed membership
constexpr uint64_t kLongestNs = 300 * kSecondNs;  // for the minima to be reached
// Clients starve that have not come to the minimum by then, or to as large a part of it; less this
// part of the minimum, for one outage.
constexpr uint64_t kStarvingNs = kLongestNs / 2;
constexpr uint32_t kOutageShare = 10;
// A run with only transactions or watches is this much shorter, because its clients are denser.
constexpr uint64_t kTxnRunDivisor = 5;
constexpr uint64_t kTxnsAfterFaults = 10;

testkit::SimTrace* current_trace = nullptr;

void add_counts(const TxnSender::Counts& counts, RunResult* result) {
  result->operations += counts.started;
  result->unknown += counts.unknown;
  result->given_up += counts.refused;
  result->settled += counts.settled;
}

// A run's parts, in the order of their making.
class Run {
 public:
  Run(const SimOptions& options, const PluginSet& plugins)
      : options_(options), cluster_(options, plugins), nemesis_(&cluster_) {
    for (uint32_t i = 0; i < kClients; ++i) {
      const bool with_session = options.target == Target::kv && i % 2 == 1;
      clients_.push_back(std::make_unique<SimClient>(&cluster_, &workload_, i, with_session));
    }
    if (options.target == Target::kv) kv_ = std::make_unique<KvActors>(&cluster_);
    if (has_watch_clients(options) || splits_shards(options))
      truth_ = std::make_unique<ChangeObserver>(&cluster_);
    if (kv_ && options.clients != Clients::keys)
      txns_ = std::make_unique<TxnClients>(&cluster_, truth_.get());
    if (has_watch_clients(options))
      watches_ = std::make_unique<WatchClients>(&cluster_, truth_.get());
    if (splits_shards(options))
      splits_ = std::make_unique<SplitOperator>(&cluster_, &kv_->pipelines);
    if (starts_restored(options)) restored_.emplace(&cluster_);
    if (options.membership) membership_ = std::make_unique<MembershipChecker>(&cluster_);
    if (rebuilds_members(options)) {
      rebuilds_.emplace(&cluster_, [this](uint64_t until_ns, const auto& done) {
        return advance(until_ns, done);
      });
    }
  }

  RunResult run() {
    current_trace = &cluster_.world().trace();
    std::string failure = course();
    if (failure.empty() && options_.encryption) {
      failure = await([this] { return cluster_.encryption()->wind_up(); });
      if (failure.empty()) failure = cluster_.verdict();
    }
    if (failure.empty() && membership_) {
      failure = membership_->check_detection(
          [this](uint64_t until_ns, const auto& done) { return advance(until_ns, done); });
    }
    RunResult result;
    result.failure = failure;
    result.trace_hash = cluster_.world().trace().hash();
    result.sim_ns = cluster_.world().now_ns();
    result.operations = workload_.started;
    result.unknown = workload_.unknown;
    result.given_up = workload_.given_up;
    result.settled = workload_.settled;
    if (txns_) add_counts(txns_->counts(), &result);
    if (watches_) add_counts(watches_->counts(), &result);
    result.elections = cluster_.judge().elections();
    result.committed = cluster_.judge().committed_entries();
    result.events = cluster_.world().event_count();
    result.asleep = asleep_;
    result.held_back = nemesis_.held_back();
    result.faults = nemesis_.counts();
    result.marks = mark_counts();
    if (!failure.empty() && !options_.trace) print_story(cluster_.world().trace());
    current_trace = nullptr;
    return result;
  }

 private:
  std::string course() {
    std::string failure = form();
    if (failure.empty() && kv_ && options_.scenario == Scenario::rolling) return roll();
    if (failure.empty() && txns_ && options_.clients == Clients::txn) return run_transactions();
    if (failure.empty() && watches_ && has_dense_watches(options_)) return run_watches();
    if (failure.empty()) failure = make_trouble();
    if (failure.empty() && scenario_of(options_) == Scenario::recovery) failure = lose_majority();
    if (failure.empty()) failure = recover();
    if (failure.empty()) failure = workload_.check_histories();
    return failure;
  }

  uint64_t in(uint64_t delay_ns) { return cluster_.world().now_ns() + delay_ns; }

  // Advances until `done` holds or the time is over; "" or what the judge says.
  template <typename Done>
  std::string advance(uint64_t until_ns, Done done) {
    while (cluster_.world().now_ns() < until_ns && !done()) {
      cluster_.world().run_until(cluster_.world().now_ns() + kCheckEveryNs);
      asleep_ += cluster_.sleepers();
      if (membership_) membership_->check_lists();
      if (healed_) reconnect_stranded_members(&cluster_);
      const std::string verdict = cluster_.verdict();
      if (!verdict.empty()) return verdict;
    }
    return "";
  }

  std::string form() {
    const auto formed = [this] { return cluster_.unrest().empty(); };
    for (uint32_t number = 1; number <= cluster_.size(); ++number) {
      cluster_.node(number).disk().faults().slow_factor = first_slowness(options_.seed, number);
      cluster_.start(number);
    }
    if (restored_) restored_->disturb_bootstrap();
    std::string verdict = advance(kFormNs / 2, formed);
    for (uint32_t number = 1; number <= cluster_.size(); ++number) {
      cluster_.node(number).disk().faults().slow_factor = 1;
    }
    if (verdict.empty()) verdict = advance(kFormNs, formed);
    if (!verdict.empty()) return verdict;
    const std::string unrest = cluster_.unrest();
    return unrest.empty() ? "" : "no cluster was formed: " + unrest;
  }

  std::string roll() {
    const std::string verdict = rolling_.emplace(&cluster_).run();
    workload_.started = rolling_->writes();
    return verdict;
  }

  std::string make_trouble() {
    const uint64_t begin = cluster_.world().now_ns();
    for (auto& client : clients_) client->start();
    if (kv_) {
      kv_->pipelines.start();
      kv_->ledger.start();
      kv_->operations.start();
    }
    const auto starved = [this, begin] { return starving(cluster_.world().now_ns() - begin); };
    if (txns_) {
      txns_->start();
      txns_->faults().start(starved);
    }
    if (watches_) watches_->start();
    if (splits_) splits_->start(starved);
    nemesis_.start(starved);
    cluster_.world().trace().line(cluster_.world().now_ns(),
                                  "faults of this seed: " + nemesis_.allowed());
    // One outage of the careless operator takes about a minute.
    const uint64_t stretch = scenario_of(options_) == Scenario::careless ? 2 : 1;
    const uint64_t earliest =
        cluster_.world().now_ns() + options_.sim_seconds * stretch * kSecondNs;
    const std::string verdict = advance(kLongestNs, [this, earliest] {
      return cluster_.world().now_ns() >= earliest && minima_missing().empty();
    });
    return verdict.empty() ? minima_missing() : verdict;
  }

  // The safety and liveness phases without the other clients.
  std::string run_transactions() {
    const auto never = [] { return false; };
    txns_->start();
    txns_->faults().start(never);
    if (splits_) splits_->start(never);
    if (focus_of(options_) == TxnFocus::general) {
      nemesis_.start(never);
      cluster_.trace("faults of this seed: " + nemesis_.allowed());
    }
    std::string verdict = advance(in(options_.sim_seconds * kSecondNs / kTxnRunDivisor), never);
    if (!verdict.empty()) return verdict;
    heal();
    const uint64_t goal = txns_->counts().committed + kTxnsAfterFaults;
    const auto live = [this, goal] { return txns_->counts().committed >= goal; };
    verdict = advance(in(kRecoverNs), live);
    if (!verdict.empty()) return verdict;
    if (!live()) return "not live: no transaction commits without faults";
    txns_->stop();
    verdict = audit_transactions();
    if (verdict.empty()) verdict = settle();
    if (verdict.empty()) verdict = let_expire();
    if (verdict.empty()) verdict = compare_engines();
    return verdict.empty() ? await([this] { return txns_->find_late_leftovers(); }) : verdict;
  }

  // Of the transaction clients, only the faults take part, unless the seed combines them.
  std::string run_watches() {
    const auto never = [] { return false; };
    const uint64_t length_ns = options_.sim_seconds * kSecondNs / kTxnRunDivisor;
    std::string verdict = rebuilds_ ? rebuilds_->count_down() : "";
    if (!verdict.empty()) return verdict;
    watches_->start();
    if (restored_) restored_->start();
    const bool transacts = combines(options_, Feature::transactions);
    if (transacts) txns_->start();
    if (!rebuilds_) watches_->plan_outage(length_ns);
    if (splits_) splits_->start(never);
    if (rebuilds_) verdict = rebuilds_->rebuild();
    if (!verdict.empty()) return verdict;
    const uint64_t begin_ns = cluster_.world().now_ns();
    verdict = advance(begin_ns + split_head_start_ns(options_), never);
    txns_->faults().start(never);
    nemesis_.start(never);
    cluster_.trace("faults of this seed: " + nemesis_.allowed());
    if (verdict.empty()) verdict = advance(begin_ns + length_ns, never);
    if (verdict.empty() && scenario_of(options_) == Scenario::recovery) verdict = lose_majority();
    if (!verdict.empty()) return verdict;
    heal();
    const uint64_t goal = watches_->counts().committed + kTxnsAfterFaults;
    verdict = await([this, goal] {
      return watches_->counts().committed >= goal ? "" : "no transaction commits without faults";
    });
    watches_->stop();
    txns_->stop();
    if (restored_) restored_->stop();
    if (verdict.empty() && transacts) verdict = audit_transactions();
    if (verdict.empty()) verdict = await([this] { return watches_->wind_up(); });
    if (verdict.empty()) verdict = settle();
    if (verdict.empty()) verdict = let_expire(transacts ? kMostTtlMs : kMostChangeTtlMs);
    if (verdict.empty()) verdict = compare_engines();
    return verdict.empty() ? await_silence() : verdict;
  }

  // The last entry's writes may not have reached every engine yet.
  std::string compare_engines() {
    std::string first = cluster_.compare_states();
    if (!first.starts_with("replicas differ")) return first;
    const std::string verdict = advance(in(kSecondNs), [] { return false; });
    return verdict.empty() ? cluster_.compare_states() : verdict;
  }

  // An idle cluster stops writing.
  std::string await_silence() {
    uint64_t entries = 0;
    uint64_t since_ns = 0;
    return await([&] {
      const uint64_t now_ns = cluster_.world().now_ns();
      const uint64_t committed = cluster_.judge().committed_entries();
      if (std::exchange(entries, committed) != committed) since_ns = now_ns;
      return now_ns - since_ns >= kSilenceNs ? "" : "the idle cluster keeps writing";
    });
  }

  // Advances until `find_missing` returns "".
  std::string await(const std::function<std::string()>& find_missing) {
    std::string missing;
    const std::string verdict = advance(cluster_.world().now_ns() + kRecoverNs, [&] {
      missing = find_missing();
      return missing.empty();
    });
    return verdict.empty() && !missing.empty() ? "not live: " + missing : verdict;
  }

  std::string audit_transactions() {
    const std::string verdict = await([this] { return txns_->wind_up(); });
    if (!verdict.empty()) return verdict;
    txns_->check_history();
    return cluster_.verdict();
  }

  void heal() {
    if (txns_) txns_->faults().stop();
    if (splits_) splits_->stop();
    if (options_.encryption) cluster_.encryption()->stop();
    nemesis_.heal();
    healed_ = true;
  }

  bool starving(uint64_t elapsed_ns) const {
    const uint64_t outage = options_.min_operations / kOutageShare;
    const uint64_t due =
        options_.min_operations * (elapsed_ns / kMillisecondNs) / (kStarvingNs / kMillisecondNs);
    return workload_.done + outage < due;
  }

  std::string minima_missing() const {
    if (workload_.done < options_.min_operations) {
      const bool given = options_.consensus || options_.membership || !options_.storage.empty();
      return "only " + std::to_string(workload_.done) + " operations came to an end" +
             (given ? "; run `greyctl plugin test` on your plugin to look for the cause" : "");
    }
    if (nemesis_.total() < options_.min_faults) {
      return "only " + std::to_string(nemesis_.total()) + " faults happened";
    }
    return "";
  }

  // Recovery may lose writes, so only the ledger spans it. The other clients end their histories
  // before it, and use new keys afterwards.
  std::string lose_majority() {
    const auto recovered = [this] { return kv_->recovery.pending().empty(); };
    workload_.stopped = true;
    kv_->pipelines.stop();
    std::string verdict = advance(in(kDrainNs), [] { return false; });
    if (!verdict.empty()) return verdict;
    nemesis_.dismiss_operator();
    if (txns_) txns_->expect_data_loss();
    if (watches_) watches_->expect_data_loss();
    if (truth_) truth_->expect_data_loss();
    splits_ ? splits_->during_split([this] { kv_->recovery.start(); }) : kv_->recovery.start();
    verdict = advance(in(kRecoverNs), recovered);
    if (!verdict.empty()) return verdict;
    heal();
    kv_->recovery.end_faults();
    verdict = advance(in(kLongestNs), recovered);
    if (!verdict.empty()) return verdict;
    if (!recovered()) return "recovery does not complete: " + kv_->recovery.pending();
    if (truth_) truth_->end_data_loss();
    if (watches_) watches_->end_data_loss();
    if (txns_) txns_->end_data_loss();
    if (has_dense_watches(options_)) return "";
    workload_.key_prefix = "recovered-";
    workload_.stopped = false;
    for (auto& client : clients_) client->start();
    return "";
  }

  // The clients go on for a while, so that it is a cluster at work that must become whole.
  std::string recover() {
    heal();
    const uint64_t deadline = cluster_.world().now_ns() + kRecoverNs;
    const uint64_t quiet = cluster_.world().now_ns() + kRecoverNs / 2;
    std::string verdict = advance(quiet, [] { return false; });
    if (!verdict.empty()) return verdict;
    const uint64_t before = workload_.done;
    verdict = advance(quiet + 2 * kSecondNs, [] { return false; });
    if (!verdict.empty()) return verdict;
    if (workload_.done == before) return "not live: no operation succeeds without faults";
    workload_.stopped = true;
    if (kv_) {
      kv_->pipelines.stop();
      kv_->ledger.stop();
    }
    if (txns_) txns_->stop();
    if (watches_) watches_->stop();
    verdict = advance(deadline, [this] { return at_rest(); });
    if (!verdict.empty()) return verdict;
    const std::string unrest = cluster_.unrest();
    if (!unrest.empty() && !cluster_.replicas_change()) return "not live: " + unrest;
    verdict = settle();
    if (verdict.empty() && cluster_.members_change()) verdict = join_idle_cluster();
    // Its time limits are promises of the built-in Raft, not of the consensus interface.
    if (verdict.empty() && kv_ && !options_.consensus) {
      const uint64_t length_ns = kv_->partial_faults.start();
      verdict = advance(cluster_.world().now_ns() + length_ns, [] { return false; });
    }
    if (verdict.empty() && kv_) verdict = audit();
    if (verdict.empty() && txns_) verdict = audit_transactions();
    if (verdict.empty() && watches_) verdict = await([this] { return watches_->wind_up(); });
    if (verdict.empty() && options_.target == Target::kv) verdict = let_expire();
    return verdict.empty() ? compare_engines() : verdict;
  }

  // Adds a spare machine or, if there is none, wipes a member. The logs may be truncated by now,
  // and no later command hides what the node fails to learn from a snapshot.
  std::string join_idle_cluster() {
    const auto is_member = [this](uint32_t machine) {
      const kv::Member* member = cluster_.member_at(machine);
      return member && member->belongs() && member->state != kv::MemberPhase::joining;
    };
    uint32_t machine = cluster_.size();
    while (machine > 1 && is_member(machine)) --machine;
    const bool spare = !is_member(machine);
    const kv::ClusterWish settings = cluster_.members_judge().state().cluster;
    const uint32_t needed = std::max({2u, settings.write_quorum, settings.read_quorum});
    if (!spare && settings.replication_factor <= needed) return "";
    // A member whose removal is blocked is not readmitted.
    if (!spare && cluster_.member_at(machine)->state != kv::MemberPhase::active) return "";
    cluster_.reinstall(machine);
    if (spare) {
      cluster_.command(cluster_.daemon(cluster_.leader_of(0)), "members/add",
                       R"({"address":")" + address_of(machine) + R"("})");
    }
    std::string verdict =
        advance(cluster_.world().now_ns() + kLongestNs, [&] { return is_member(machine); });
    if (!verdict.empty()) return verdict;
    return is_member(machine) ? settle() : cluster_.node(machine).name() + " does not join";
  }

  std::string audit() {
    kv_->operations.check_member_lists();
    const uint64_t before = kv_->ledger.completed_audits();
    const auto listed = [this, before] { return kv_->ledger.completed_audits() > before; };
    const std::string verdict = advance(cluster_.world().now_ns() + kRecoverNs, [&] {
      kv_->ledger.audit();
      return listed();
    });
    return verdict.empty() && !listed() ? "not live: no listing succeeds" : verdict;
  }

  // All that has a time to live goes by itself, and then the cluster is at rest.
  std::string let_expire(uint64_t ttl_ms = kMostTtlMs) {
    const uint64_t now_ns = cluster_.world().now_ns();
    std::string verdict = advance(now_ns + 2 * ttl_ms * kMillisecondNs, [] { return false; });
    // Leadership may just be returning to a node whose disk was slow.
    if (verdict.empty()) verdict = advance(in(kSecondNs), [this] { return at_rest(); });
    const std::string unrest = cluster_.unrest();
    return verdict.empty() && !unrest.empty() ? "not at rest: " + unrest : verdict;
  }

  // Members, targets and groups come to rest, and stay so: whoever moves things to and fro never
  // does.
  std::string settle() {
    if (!cluster_.members_change() && !splits_ && !rebuilds_) return "";
    const auto missing = [this] {
      std::string unrest = cluster_.members_judge().unrest();
      if (unrest.empty()) unrest = cluster_.unrest();
      if (!unrest.empty() || !splits_) return unrest;
      unrest = splits_->has_restored_settings() ? truth_->unfinished_split()
                                                : "a setting cannot be changed";
      return unrest.empty() ? cluster_.leftovers() : unrest;
    };
    const auto still = [this] {
      const uint64_t still_ns = cluster_.members_change() ? kStillNs : kStillAfterSplitsNs;
      return cluster_.world().now_ns() > cluster_.members_judge().changed_ns() + still_ns;
    };
    const std::string verdict = advance(cluster_.world().now_ns() + kSettleNs, [&missing, &still] {
      return still() && missing().empty();
    });
    if (!verdict.empty()) return verdict;
    if (const std::string unrest = missing(); !unrest.empty()) return "does not settle: " + unrest;
    return still() ? "" : "does not settle: the control state is changed again and again";
  }

  bool at_rest() {
    for (const auto& client : clients_) {
      if (!client->idle()) return false;
    }
    return cluster_.unrest().empty();
  }

  const SimOptions& options_;
  SimCluster cluster_;
  Nemesis nemesis_;
  std::optional<RollingRestart> rolling_;
  std::optional<RebuildScript> rebuilds_;
  std::optional<RestoredKeys> restored_;
  std::unique_ptr<KvActors> kv_;  // null for other targets
  std::unique_ptr<ChangeObserver> truth_;  // null without watch clients and splits
  std::unique_ptr<SplitOperator> splits_;  // see splits_shards()
  // Null for other targets, and with `--clients keys`.
  std::unique_ptr<TxnClients> txns_;
  std::unique_ptr<WatchClients> watches_;          // see has_watch_clients()
  std::unique_ptr<MembershipChecker> membership_;  // null without --membership
  Workload workload_;
  std::vector<std::unique_ptr<SimClient>> clients_;
  uint64_t asleep_ = 0;
  bool healed_ = false;  // the faults have ended
};

}  // namespace

RunResult run_seed(const SimOptions& options, const PluginSet& plugins) {
  return std::make_unique<Run>(options, plugins)->run();
}

void set_trace_of_current_run(testkit::SimTrace* trace) {
  current_trace = trace;
}

void print_trace_of_current_run() {
  if (current_trace) print_story(*current_trace);
  std::fflush(stdout);
}

}  // namespace grey::sim
