#include "diagnostics/fact_survey.h"

#include <algorithm>
#include <utility>

namespace grey::kv {
namespace {

constexpr uint64_t kFactsReplyNs = 450'000'000;
constexpr uint64_t kRoundPauseNs = 150'000'000;

}  // namespace

FactSurvey::FactSurvey(Host* host, PeerRpc* rpc, Gatherer* gatherer, FactsKind kind)
    : host_(host),
      loop_(host->loop(0)),
      rpc_(rpc),
      gatherer_(gatherer),
      kind_(kind),
      timer_(Ref<Timer>::adopt(loop_->make_timer(this))) {}

void FactSurvey::request(ReadableKeys may_read, Respond respond) {
  if (waiting_.empty()) timer_->arm(std::max(next_round_ns_, loop_->now_ns()));
  waiting_.push_back({std::move(may_read), std::move(respond)});
}

void FactSurvey::run() noexcept {
  const auto done = [this](const ClusterView& view) { gathered(view); };
  kind_ == FactsKind::traffic ? gatherer_->gather_with_usage(done) : gatherer_->gather(done);
}

void FactSurvey::gathered(const ClusterView& view) {
  if (!timer_) return;
  Identity identity{};
  identity.struct_size = sizeof(identity);
  host_->identity(&identity);
  cluster_ = {identity.node_id, view, {}};
  missing_ = 1;
  for (const auto& [node, report] : view.reports) {
    if (view.topology && report.highest_level >= kFactsLevel) ask(node);
  }
  count_reply();
}

void FactSurvey::ask(uint32_t node) {
  const uint64_t asked_ns = host_->clock()->monotonic_ns();
  const auto encode = [this](uint64_t id) {
    return rpc_head(MessageType::facts_request, id) + static_cast<char>(kind_);
  };
  PeerRpc::Call call = rpc_->call(
      {node, MessageType::facts_reply, loop_->now_ns() + kFactsReplyNs, encode,
       [this, node, asked_ns](ByteView reply) { return take_reply(node, asked_ns, reply); },
       [this](RpcFailure) { count_reply(); }});
  if (!call) return;
  calls_.push_back(std::move(call));
  ++missing_;
}

bool FactSurvey::take_reply(uint32_t node, uint64_t asked_ns, ByteView reply) {
  // In this order, a pause between the two readings widens the error bound.
  const uint64_t local_ms = host_->clock()->wall_ms();
  const uint64_t round_trip_ns = host_->clock()->monotonic_ns() - asked_ns;
  SurveyedNode surveyed;
  NodeFacts& facts = surveyed.facts;
  if (!decode_facts(kind_, view_of(text_of(reply).substr(kRpcHeadBytes)), &facts)) return false;
  if (node != cluster_.view.topology->own_number) {
    surveyed.clock = estimate_clock_offset({round_trip_ns, facts.held_ns, facts.wall_ms, local_ms});
  }
  cluster_.nodes.emplace(node, std::move(surveyed));
  count_reply();
  return true;
}

void FactSurvey::count_reply() {
  if (--missing_ != 0) return;
  const SurveyedCluster cluster = std::exchange(cluster_, {});
  if (kind_ == FactsKind::traffic) {
    const Busiest busiest = busiest_of(cluster);
    respond_to_all(stats_document(cluster), &busiest);
  } else {
    respond_to_all(diagnostics_document(cluster));
  }
  next_round_ns_ = host_->clock()->monotonic_ns() + kRoundPauseNs;
}

void FactSurvey::respond_to_all(const Document& document, const Busiest* busiest) {
  calls_.clear();
  for (const Caller& caller : std::exchange(waiting_, {})) {
    caller.respond(busiest ? with_busiest(document, *busiest, caller.may_read) : document);
  }
}

void FactSurvey::stop(Stopped stopped) {
  timer_ = {};
  respond_to_all(error_document(503, "starting", "this node is shutting down", true));
  stopped();
}

}  // namespace grey::kv
