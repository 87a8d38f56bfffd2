#include "backup/verification.h"

#include <algorithm>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <set>
#include <utility>

#include "backup/view_message.h"
#include "grey/glue/plugin.h"
#include "layout/placement.h"

namespace grey::kv {
namespace {

namespace json = boost::json;

constexpr uint64_t kCompareNs = 200'000'000;  // between two attempts
constexpr uint64_t kFenceNs = 5'000'000'000;
// A replica that has not come to the fence by then is behind, or cannot keep a view.
constexpr uint64_t kBehindNs = 15'000'000'000;

// For the checksums and the digest of a whole shard: 38 GiB at the rate at which they are read.
constexpr uint64_t kDigestNs = 1'200'000'000'000;
constexpr char kSilentReplica[] = "unreachable, lagging, or unable to read its data";
constexpr uint64_t kRenewViewsNs = 10'000'000'000;
// A shard that moves or changes its leader during a comparison is compared again.
constexpr uint32_t kMostFences = 4;
// The children were copied from the parent's leader, so a difference is still worth a report.
constexpr char kSplitSinceCompared[] =
    "the shard has since been split, and its children have its leader's data";

}  // namespace

struct Verification::Step {
  InspectionStep kind = InspectionStep::compare;
  std::vector<uint32_t> pending;  // nodes whose response it needs
  std::set<uint32_t> in_flight;
  size_t confirmations = 0;
  Signal completed;
};

Verification::Verification(Scope* parent, RouterShared* shared, FrozenViews* views,
                           VerifyLedger* ledger, const VerifyProgress& progress,
                           VerifyTrigger trigger)
    : scope_(parent),
      host_(shared->host),
      router_(shared->routers[0].get()),
      rpc_(shared->rpc),
      views_(views),
      ledger_(ledger),
      trigger_(trigger),
      is_repeat_(progress.version != 0 && !progress.is_running),
      run_(host_->random()->next()),
      progress_(progress) {}

bool Verification::reachable(uint32_t node) const {
  return node == topology().own_number || router_->linked_to(node);
}

Async<> Verification::run() {
  catch_up();
  progress_.begin_run(topology().own_number, trigger_);
  ledger_->merge(progress_);
  ledger_->publish(topology());
  uint32_t fences = 0;  // proposed for group_
  while (next_slot_ != kSlots) {
    const uint32_t group = topology().map.group_of_slot(next_slot_);
    const SlotRange slots = topology().map.slots(group);
    fences = std::exchange(group_, group) == group ? fences + 1 : 1;
    if (skip_shard()) {
      next_slot_ = slots.end;
      continue;
    }
    const std::optional<std::string> difference = co_await compare_shard(fences < kMostFences);
    if (over()) co_return;
    views_->lease_everywhere(fence_, 0, topology());
    if (difference) {
      const uint32_t equal_before = equal_;
      record_shard(*difference);
      next_slot_ = slots.end;
      if (equal_ != equal_before) progress_.found_equal(slots);
      ledger_->merge(progress_);
    } else if (!co_await scope_.sleep(kCompareNs)) {
      co_return;
    }
  }
  log_line(host_, findings_.empty() ? LogLevel::info : LogLevel::warning,
           "replica verification finished: ", equal_, " of ", checked_, " shards match");
  progress_.end_run(host_->clock()->wall_ms());
  ledger_->merge(progress_);
  ledger_->publish(topology());
  end();
}

// Another node may have continued the round while this one was down.
void Verification::catch_up() {
  const VerifyProgress& known = ledger_->progress();
  if (known.round == progress_.round && known.started_ms == progress_.started_ms) progress_ = known;
}

// Counts the shard without reading it if the round has found it equal, or a repeat would fail.
bool Verification::skip_shard() {
  if (progress_.has_equal(topology().map.slots(group_))) {
    ++equal_;
  } else {
    std::vector<uint32_t> down;
    for (const ReplicaPlacement& replica : topology().placement(group_)) {
      if (!reachable(replica.node_number)) down.push_back(replica.node_number);
    }
    if (!is_repeat_ || down.empty()) return false;
    found(false, std::move(down), kSilentReplica);
  }
  ++checked_;
  return true;
}

// Returns what was done about the replicas that differ, or nothing if it needs another fence.
Async<std::optional<std::string>> Verification::compare_shard(bool may_repeat) {
  fence_ = fence_of_run(run_, host_->random()->next());
  comparison_ = {};
  const InternalCall call{OperationKind::fence, group_, encode_fence({fence_, false}),
                          scope_.now_ns() + kFenceNs};
  const ShardReply fence = co_await router_->calls()->ask_shard(call);
  if (over() || fence->code == kMoved || has_split()) co_return std::nullopt;
  if (fence->code == KvCode::unknown_outcome && may_repeat) co_return std::nullopt;
  if (fence->code != KvCode::ok) {
    found(false, {}, *fence->message ? fence->message : usual_message(fence->code));
    co_return "";
  }
  leased_ns_ = scope_.now_ns();
  std::vector<uint32_t> nodes;
  for (const ReplicaPlacement& replica : topology().control->groups[group_].replicas) {
    nodes.push_back(replica.node_number);
  }
  comparison_ = ShardComparison(nodes, fence->revision);
  co_await run_step(InspectionStep::compare, nodes);
  const ShardVerdict verdict = comparison_.verdict();
  if (over() || (has_split() && verdict.differing.empty())) co_return std::nullopt;
  if (has_split()) co_return kSplitSinceCompared;
  if (may_repeat && comparison_.needs_new_fence() && verdict.corrupt.empty()) {
    co_return std::nullopt;
  }
  co_return co_await resolve_difference(verdict);
}

Async<std::string> Verification::resolve_difference(ShardVerdict verdict) {
  const bool majority = comparison_.is_majority(verdict.agreeing);
  if (majority) notify(InspectionStep::clear, verdict.agreeing);
  if (verdict.differing.empty()) co_return "";
  notify(majority ? InspectionStep::outvote : InspectionStep::report, verdict.differing);
  if (!majority) co_return "no majority agrees, so the correct replica cannot be determined";
  if (trigger_ == VerifyTrigger::schedule) {
    co_return "not replaced by a scheduled run: greyctl cluster verify replaces it";
  }
  // Replicas can agree because one copied the other's corruption, so agreement proves nothing.
  const auto is_confirmed = [&] {
    return comparison_.is_majority(comparison_.confirmed(verdict.agreeing));
  };
  if (!is_confirmed()) co_await run_step(InspectionStep::confirm, verdict.agreeing);
  if (has_split()) co_return kSplitSinceCompared;
  if (!is_confirmed()) {
    co_return std::string(
        "not replaced: the majority's storage engines did not confirm their checksums; see the "
        "logs of those nodes, and upgrade any that run an earlier release");
  }
  const size_t replaced = co_await run_step(InspectionStep::replace, verdict.differing);
  if (has_split()) co_return kSplitSinceCompared;
  co_return replaced == verdict.differing.size()
      ? "it is rebuilt from the majority; its data was saved as a backup file in the "
        "node's quarantine directory"
      : "not replaced: the node did not save a copy of its data and begin the "
        "rebuild; see its log, and upgrade it if it runs an earlier release";
}

// Asks the nodes until all have responded or there is no hope. Returns how many confirmed the step.
Async<size_t> Verification::run_step(InspectionStep kind, std::vector<uint32_t> nodes) {
  assert(kind != InspectionStep::replace || trigger_ == VerifyTrigger::request);
  const uint64_t began_ns = scope_.now_ns();
  Step step;
  step.kind = kind;
  step.pending = std::move(nodes);
  const auto ask_each = [&](const std::vector<uint32_t>& some) {
    for (const uint32_t node : some) scope_.spawn(ask(&step, node));
  };
  ask_each(step.pending);
  // Former replicas may still hold the shard.
  if (kind == InspectionStep::compare) ask_each(topology().control->groups[group_].former);
  while (true) {
    const bool is_complete = co_await scope_.wait(&step.completed, scope_.now_ns() + kCompareNs);
    if (is_complete || over()) break;
    const uint64_t now_ns = scope_.now_ns();
    if (now_ns - leased_ns_ >= kRenewViewsNs) {
      leased_ns_ = now_ns;
      views_->lease_everywhere(fence_, FrozenViews::kLeaseNs, topology());
    }
    const bool hope =
        !has_split() && now_ns - began_ns <= kBehindNs &&
        std::ranges::any_of(step.pending, [this](uint32_t node) { return reachable(node); });
    if (!hope && step.in_flight.empty()) break;
    ask_each(step.pending);
  }
  co_await scope_.join();
  co_return step.confirmations;
}

Async<> Verification::ask(Step* step, uint32_t node) {
  if (!reachable(node) || !step->in_flight.insert(node).second) co_return;
  const std::string request = encode_view_digest_request({0, fence_, group_, step->kind});
  Inspection response;
  const auto accept = [&response](uint32_t, ByteView reply) {
    return decode_view_digest_reply(reply, &response);
  };
  const RpcOutcome outcome =
      co_await rpc_->ask_peer(&scope_, node, request, scope_.now_ns() + kDigestNs, accept);
  step->in_flight.erase(node);
  if (outcome != RpcOutcome::replied) co_return;
  if (step->kind == InspectionStep::compare) {
    comparison_.record(node, response);
    step->pending = comparison_.pending();
  } else if (response.digest.status != ViewPageStatus::busy) {
    std::erase(step->pending, node);
    if (step->kind == InspectionStep::confirm) comparison_.confirm(node, response.confirmed);
    if (response.confirmed) ++step->confirmations;
  }
  if (step->pending.empty() && step->in_flight.empty()) step->completed.notify();
}

// The responses are ignored. The null fence keeps earlier releases from taking a digest.
void Verification::notify(InspectionStep step, const std::vector<uint32_t>& nodes) {
  for (const uint32_t node : nodes) {
    rpc_->send(node, encode_view_digest_request({0, FenceId{}, group_, step}));
  }
}

// `difference` says what was done about the replicas that differ.
void Verification::record_shard(const std::string& difference) {
  const ShardVerdict verdict = comparison_.verdict();
  if (!verdict.differing.empty()) {
    ++different_;
    found(true, verdict.differing, difference);
  }
  if (!verdict.corrupt.empty()) {
    found(false, verdict.corrupt,
          verdict.agreeing.empty()
              ? "corrupt, and no intact replica responded: start the other nodes, or stop the node "
                "and run greyctl repair"
              : "corrupt: greyctl cluster status shows its rebuild; check the node's disk");
  }
  if (!verdict.silent.empty()) {
    found(false, verdict.silent, kSilentReplica);
  }
  if (findings_.empty() || findings_.back().shard != shard()) ++equal_;
  ++checked_;
}

void Verification::found(bool different, std::vector<uint32_t> nodes, std::string why) {
  std::string names;
  for (const uint32_t node : nodes) names += std::string(" ") + topology().node_id(node);
  log_line(host_, different ? LogLevel::error : LogLevel::warning, "shard ", shard(),
           different ? ": a replica differs:" : ": replicas were not compared:", names, ": ", why);
  findings_.push_back({shard(), different, std::move(nodes), std::move(why)});
}

std::string Verification::json() const {
  json::array findings;
  for (const Finding& finding : findings_) {
    json::array nodes;
    for (const uint32_t node : finding.nodes) nodes.emplace_back(topology().node_id(node));
    findings.push_back({{"shard", finding.shard},
                        {"result", finding.different ? "different" : "unknown"},
                        {"nodes", std::move(nodes)},
                        {"reason", finding.why}});
  }
  const ShardMap& map = topology().map;
  const uint32_t left = next_slot_ == kSlots ? 0 : map.shards() - map.index_of_slot(next_slot_);
  // A requested run that a shutdown has ended continues after the restart.
  const bool is_done = over() && (left == 0 || trigger_ == VerifyTrigger::schedule);
  return json::serialize(json::object{{"state", is_done ? "done" : "running"},
                                      {"started_at_ms", progress_.started_ms},
                                      {"shards",
                                       {{"total", checked_ + left},
                                        {"checked", checked_},
                                        {"equal", equal_},
                                        {"different", different_},
                                        {"unknown", checked_ - equal_ - different_}}},
                                      {"findings", std::move(findings)}});
}

}  // namespace grey::kv
