#include "cluster/usage_survey.h"

#include <utility>

#include "cluster/usage_estimator.h"

namespace grey::kv {
namespace {

constexpr uint64_t kUsageReplyNs = 300'000'000;

}  // namespace

void UsageSurvey::add_usage(ClusterView view, Done done) {
  if (!view.topology) return done(view);
  const auto round = rounds_.insert(rounds_.end(), {std::move(view), std::move(done), {}});
  for (const auto& [node, report] : round->view.reports) {
    if (report.highest_level >= kUsageLevel) ask(round, node);
  }
  count_reply(round);
}

void UsageSurvey::ask(Rounds::iterator round, uint32_t node) {
  const auto encode = [](uint64_t id) {
    return rpc_head(MessageType::report_request, id) + static_cast<char>(kUsageRequestTail);
  };
  const auto replied = [this, round, node](ByteView reply) {
    NodeUsage usage;
    if (!decode_usage(view_of(text_of(reply).substr(kRpcHeadBytes)), &usage)) return false;
    round->view.usage[node] = std::move(usage);
    count_reply(round);
    return true;
  };
  PeerRpc::Call call =
      rpc_->call({node, MessageType::report_reply, loop_->now_ns() + kUsageReplyNs, encode, replied,
                  [this, round](RpcFailure) { count_reply(round); }});
  if (!call) return;
  round->calls.push_back(std::move(call));
  ++round->missing;
}

void UsageSurvey::count_reply(Rounds::iterator round) {
  if (--round->missing != 0) return;
  const Round ended = std::move(*round);
  rounds_.erase(round);
  ended.done(ended.view);
}

void UsageSurvey::serve(uint32_t node, uint64_t call_id) {
  estimator_->estimate([rpc = rpc_, node, call_id](const NodeUsage& usage) {
    rpc->send(node, rpc_head(MessageType::report_reply, call_id) + encode_usage(usage));
  });
}

void UsageSurvey::stop(Stopped stopped) {
  for (const Round& round : std::exchange(rounds_, {})) round.done(round.view);
  stopped();
}

}  // namespace grey::kv
