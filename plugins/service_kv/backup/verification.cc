#include "backup/verification.h"

#include <algorithm>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <utility>

#include "backup/frozen_views.h"
#include "backup/view_message.h"
#include "grey/glue/plugin.h"
#include "layout/placement.h"

namespace grey::kv {
namespace {

namespace json = boost::json;

constexpr uint64_t kFenceNs = 5'000'000'000;
// A replica that has not come to the fence by then is behind, or cannot keep a view.
constexpr uint64_t kBehindNs = 15'000'000'000;

// For the digest of a whole shard: 38 GiB at the rate at which it is read.
constexpr uint64_t kDigestNs = 600'000'000'000;
constexpr uint64_t kRenewViewsNs = 10'000'000'000;
// A shard that moves or changes its leader during a comparison is compared again.
constexpr uint32_t kMostFences = 4;

}  // namespace

Verification::Verification(Host* host, Router* router, PeerRpc* rpc, VerificationHost* checks,
                           VerifyTrigger trigger)
    : host_(host),
      router_(router),
      rpc_(rpc),
      checks_(checks),
      trigger_(trigger),
      started_ms_(host->clock()->wall_ms()) {}

bool Verification::reachable(uint32_t node) const {
  return node == topology().own_number || router_->linked_to(node);
}

void Verification::next_shard() {
  if (over_) return;
  if (next_slot_ == kSlots) {
    over_ = true;
    log_line(host_, findings_.empty() ? LogLevel::info : LogLevel::warning,
             "replica verification finished: ", equal_, " of ", checked_, " shards match");
    return;
  }
  const uint32_t group = topology().map.group_of_slot(next_slot_);
  if (std::exchange(group_, group) != group) attempts_ = 0;
  end_slot_ = topology().map.slots(group).end;
  ++attempts_;
  fence_ = new_fence_id(host_->random());
  comparison_ = {};
  auto* operation = new Operation(OperationKind::fence);
  operation->group = group_;
  operation->deadline_ns = host_->loop(0)->now_ns() + kFenceNs;
  operation->payload = encode_fence({fence_, false});
  operation->sink = this;
  self_ = shared_from_this();
  router_->submit_internal(operation);
}

void Verification::operation_done(Operation* operation) noexcept {
  const std::shared_ptr<Verification> self = std::move(self_);
  const std::unique_ptr<Operation> fence(operation);
  if (over_) return;
  if (fence->code == kMoved || has_split()) return release_fence();
  if (fence->code == KvCode::unknown_outcome && attempts_ < kMostFences) return release_fence();
  if (fence->code != KvCode::ok) {
    found(false, {}, *fence->message ? fence->message : usual_message(fence->code));
    return finish_shard("");
  }
  fenced_ = true;
  leased_ns_ = host_->loop(0)->now_ns();
  const GroupTarget& target = topology().control->groups[fence->group];
  std::vector<uint32_t> nodes;
  for (const ReplicaPlacement& replica : target.replicas) nodes.push_back(replica.node_number);
  comparison_ = ShardComparison(nodes, fence->revision);
  begin_step(InspectionStep::compare, nodes);
  ask(target.former);  // they may still hold the shard
}

void Verification::begin_step(InspectionStep step, std::vector<uint32_t> nodes) {
  step_ = step;
  step_began_ns_ = host_->loop(0)->now_ns();
  pending_ = std::move(nodes);
  in_flight_.clear();
  replaced_ = 0;
  ask(pending_);
}

void Verification::ask(const std::vector<uint32_t>& nodes) {
  for (const uint32_t node : nodes) {
    if (in_flight_.contains(node) || !reachable(node)) continue;
    const auto encode = [this](uint64_t id) {
      return encode_view_digest_request({id, fence_, group_, step_});
    };
    const auto replied = [this, node](ByteView reply) {
      uint64_t id = 0;
      Inspection response;
      if (!decode_view_digest_reply(reply, &id, &response)) return false;
      inspected(node, response);
      return true;
    };
    PeerRpc::Call call =
        rpc_->call({node, MessageType::view_digest_reply, host_->loop(0)->now_ns() + kDigestNs,
                    encode, replied, [this, node](RpcFailure) { in_flight_.erase(node); }});
    if (call) in_flight_[node] = std::move(call);
  }
}

// The responses are ignored. The null fence keeps earlier releases from taking a digest.
void Verification::notify(InspectionStep step, const std::vector<uint32_t>& nodes) {
  for (const uint32_t node : nodes) {
    rpc_->send(node, encode_view_digest_request({0, FenceId{}, group_, step}));
  }
}

void Verification::inspected(uint32_t node, const Inspection& response) {
  in_flight_.erase(node);
  if (step_ == InspectionStep::compare) {
    comparison_.record(node, response);
    pending_ = comparison_.pending();
  } else if (response.digest.status != ViewPageStatus::busy) {
    std::erase(pending_, node);
    if (step_ == InspectionStep::confirm) comparison_.confirm(node, response.confirmed);
    if (step_ == InspectionStep::replace && response.confirmed) ++replaced_;
  }
  if (pending_.empty() && in_flight_.empty()) end_step();
}

void Verification::tick() {
  if (over_ || self_) return;
  if (!fenced_) return next_shard();
  const uint64_t now_ns = host_->loop(0)->now_ns();
  if (now_ns - leased_ns_ >= kRenewViewsNs) {
    leased_ns_ = now_ns;
    checks_->lease(fence_, FrozenViews::kLeaseNs);
  }
  const bool hope =
      !has_split() && now_ns - step_began_ns_ <= kBehindNs &&
      std::ranges::any_of(pending_, [this](uint32_t node) { return reachable(node); });
  if (!hope && in_flight_.empty()) return end_step();
  ask(pending_);
}

// The children were copied from the parent's leader, so a difference is still worth a report.
void Verification::end_step() {
  if (has_split() && comparison_.verdict().differing.empty()) return release_fence();
  if (has_split()) {
    return finish_shard("the shard has since been split, and its children have its leader's data");
  }
  if (step_ == InspectionStep::compare) return compared();
  if (step_ == InspectionStep::confirm) return resolve_difference();
  finish_shard(replaced_ == comparison_.verdict().differing.size()
                   ? "it is rebuilt from the majority; its data was saved as a backup file in the "
                     "node's quarantine directory"
                   : "not replaced: the node did not save a copy of its data and begin the "
                     "rebuild; see its log, and upgrade it if it runs an earlier release");
}

void Verification::compared() {
  const ShardVerdict verdict = comparison_.verdict();
  const bool repeat = comparison_.needs_new_fence() && verdict.corrupt.empty();
  if (repeat && attempts_ < kMostFences) return release_fence();
  const bool majority = comparison_.is_majority(verdict.agreeing);
  if (majority) notify(InspectionStep::clear, verdict.agreeing);
  if (verdict.differing.empty()) return finish_shard("");
  notify(majority ? InspectionStep::outvote : InspectionStep::report, verdict.differing);
  if (!majority)
    return finish_shard("no majority agrees, so the correct replica cannot be determined");
  if (trigger_ == VerifyTrigger::schedule) {
    return finish_shard("not replaced by a scheduled run: greyctl cluster verify replaces it");
  }
  resolve_difference();
}

// Replicas can agree because one copied the other's corruption, so agreement alone proves nothing.
void Verification::resolve_difference() {
  const ShardVerdict verdict = comparison_.verdict();
  if (comparison_.is_majority(comparison_.confirmed(verdict.agreeing))) {
    return begin_step(InspectionStep::replace, verdict.differing);
  }
  if (step_ == InspectionStep::compare)
    return begin_step(InspectionStep::confirm, verdict.agreeing);
  finish_shard(
      "not replaced: the majority's storage engines did not confirm their checksums; see the logs "
      "of those nodes, and upgrade any that run an earlier release");
}

// `difference` says what was done about the replicas that differ.
void Verification::finish_shard(const std::string& difference) {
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
    found(false, verdict.silent, "unreachable, lagging, or unable to read its data");
  }
  if (findings_.empty() || findings_.back().shard != shard()) ++equal_;
  release_fence();
  ++checked_;
  next_slot_ = end_slot_;
  next_shard();
}

void Verification::found(bool different, std::vector<uint32_t> nodes, std::string why) {
  std::string names;
  for (const uint32_t node : nodes) names += std::string(" ") + topology().node_id(node);
  log_line(host_, different ? LogLevel::error : LogLevel::warning, "shard ", shard(),
           different ? ": a replica differs:" : ": replicas were not compared:", names, ": ", why);
  findings_.push_back({shard(), different, std::move(nodes), std::move(why)});
}

void Verification::release_fence() {
  checks_->lease(fence_, 0);
  fenced_ = false;
  in_flight_.clear();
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
  return json::serialize(json::object{{"state", over_ ? "done" : "running"},
                                      {"started_at_ms", started_ms_},
                                      {"shards",
                                       {{"total", checked_ + left},
                                        {"checked", checked_},
                                        {"equal", equal_},
                                        {"different", different_},
                                        {"unknown", checked_ - equal_ - different_}}},
                                      {"findings", std::move(findings)}});
}

}  // namespace grey::kv
