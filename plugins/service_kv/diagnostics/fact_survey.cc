#include "diagnostics/fact_survey.h"

#include <algorithm>
#include <utility>

namespace grey::kv {
namespace {

constexpr uint64_t kFactsReplyNs = 450'000'000;
constexpr uint64_t kRoundPauseNs = 150'000'000;

}  // namespace

FactSurvey::FactSurvey(Host* host, PeerRpc* rpc, Gatherer* gatherer, FactsKind kind)
    : JobComponent(host->loop(0)), host_(host), rpc_(rpc), gatherer_(gatherer), kind_(kind) {}

void FactSurvey::request(const ReadableKeys& may_read, const Respond& respond) {
  scope_.spawn(rounds_.current(), [may_read, respond](const auto& outcome) {
    const auto& [document, busiest, cluster] = *outcome;
    respond(busiest ? with_busiest(document, *busiest, may_read) : document);
  });
}

Async<std::shared_ptr<const SurveyedCluster>> FactSurvey::facts() {
  const auto outcome = co_await rounds_.current();
  co_return outcome->cluster;
}

Async<FactSurvey::Outcome> FactSurvey::survey() {
  Outcome outcome{error_document(503, "starting", "this node is shutting down", true), {}};
  const uint64_t begin_ns = std::max(next_round_ns_, scope_.now_ns());
  if (!co_await scope_.sleep_until(begin_ns)) co_return outcome;
  const bool is_traffic = kind_ == FactsKind::traffic;
  auto gathering = is_traffic ? gatherer_->gather_with_usage() : gatherer_->gather();
  const Gatherer::View view = co_await gathering;
  SurveyedCluster cluster{view->node_id, *view, {}};
  std::vector<Async<RpcOutcome>> calls;
  for (const auto& [node, report] : view->reports) {
    if (view->topology && report.highest_level >= kFactsLevel) calls.push_back(ask(node, &cluster));
  }
  co_await when_all(std::move(calls));
  if (scope_.stopping()) co_return outcome;
  outcome.document = is_traffic ? stats_document(cluster) : diagnostics_document(cluster);
  if (is_traffic) outcome.busiest = busiest_of(cluster);
  outcome.cluster = std::make_shared<SurveyedCluster>(std::move(cluster));
  next_round_ns_ = host_->clock()->monotonic_ns() + kRoundPauseNs;
  co_return outcome;
}

Async<RpcOutcome> FactSurvey::ask(uint32_t node, SurveyedCluster* cluster) {
  const uint64_t asked_ns = host_->clock()->monotonic_ns();
  const auto accept = [this, cluster, asked_ns](uint32_t from, ByteView reply) {
    // In this order, a pause between the two readings widens the error bound.
    const uint64_t local_ms = host_->clock()->wall_ms();
    const uint64_t round_trip_ns = host_->clock()->monotonic_ns() - asked_ns;
    SurveyedNode surveyed;
    NodeFacts& facts = surveyed.facts;
    if (!decode_facts(kind_, rpc_body(reply), &facts)) return false;
    if (from != cluster->view.topology->own_number) {
      surveyed.clock =
          estimate_clock_offset({round_trip_ns, facts.held_ns, facts.wall_ms, local_ms});
    }
    cluster->nodes.emplace(from, std::move(surveyed));
    return true;
  };
  const std::string request = rpc_head(MessageType::facts_request) + static_cast<char>(kind_);
  return rpc_->ask_peer(&scope_, node, request, scope_.now_ns() + kFactsReplyNs, accept);
}

}  // namespace grey::kv
