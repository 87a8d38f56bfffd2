#include "newcomers.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace grey::tls {
namespace {

// In a crowd, from the connection's beginning on.
constexpr uint64_t kSilentNs = 100'000'000;
constexpr uint64_t kSlowNs = 2'000'000'000;

}  // namespace

Newcomers::Newcomers(Host* host, Loop* loop, FailureLog* log, HandshakeQueue* handshakes)
    : log_(log), handshakes_(handshakes), verified_(std::make_shared<VerifiedStreams>(loop, log)) {
  const auto counter = [host](const char* labels) {
    return Ref<Instrument>::adopt(host->meter()->instrument(
        MetricKind::counter, "grey_tls_handshakes_total",
        "Finished TLS handshakes, inbound and outbound.", labels, nullptr, 0));
  };
  succeeded_ = counter("result=\"ok\"");
  failed_ = counter("result=\"failed\"");
}

void Newcomers::greet(Ref<Stream> raw, const PortRules& rules, uint64_t timeout_ns, Done done) {
  if (ended_) return done(make_status(StatusCode::cancelled, "the transport has stopped"), {});
  const bool at_nodes_port =
      rules.context && rules.context->policy().is_peer && rules.context->policy().is_server;
  if (at_nodes_port) make_room();
  const auto stream = make_ref<SecureStream>(std::move(raw), rules, handshakes_);
  const uint64_t number = next_number_++;
  newcomers_[number] = {stream, std::move(done), at_nodes_port, stream->loop()->now_ns()};
  stream->begin(timeout_ns, [this, number](Status status) { ready(number, status); });
}

void Newcomers::make_room() {
  const auto is_there = [](const auto& newcomer) { return newcomer.second.at_nodes_port; };
  const auto there = std::count_if(newcomers_.begin(), newcomers_.end(), is_there);
  if (static_cast<size_t>(there) < kMostAtNodesPort) return;
  const auto oldest = std::find_if(newcomers_.begin(), newcomers_.end(), is_there);
  turn_away(std::move(newcomers_.extract(oldest).mapped()),
            make_status(StatusCode::busy, "too many concurrent TLS handshakes"));
}

void Newcomers::make_room_in_crowd() {
  std::vector<uint64_t> leaving;
  for (const auto& [number, newcomer] : newcomers_) {
    const uint64_t kept_ns = newcomer.stream->was_addressed() ? kSlowNs : kSilentNs;
    const uint64_t waited_ns = newcomer.stream->loop()->now_ns() - newcomer.since_ns;
    if (!newcomer.at_nodes_port && waited_ns >= kept_ns) leaving.push_back(number);
  }
  for (const uint64_t number : leaving) {
    auto found = newcomers_.extract(number);
    if (found)
      turn_away(std::move(found.mapped()),
                make_status(StatusCode::busy, "connection limit reached"));
  }
}

void Newcomers::turn_away(Newcomer newcomer, Status status) {
  newcomer.stream->abort();
  newcomer.done(status, {});
}

void Newcomers::ready(uint64_t number, Status status) {
  auto found = newcomers_.extract(number);
  Newcomer& newcomer = found.mapped();
  SecureStream* const stream = newcomer.stream.get();
  const std::string problem = status.ok() ? verified_->judge(*stream) : "";
  if (!problem.empty()) {
    failed_->add(1);
    log_->say("TLS handshake failed with ", stream->remote_address(), problem);
    return turn_away(std::move(newcomer),
                     make_status(StatusCode::permission_denied, "untrusted peer certificate"));
  }
  if (status.ok()) {
    if (stream->is_encrypted()) succeeded_->add(1);
    if (!stream->remark().empty()) {
      log_->say("TLS established with ", stream->remote_address(), stream->remark());
    }
    stream->enlist(verified_);
    return newcomer.done(status, std::move(newcomer.stream));
  }
  // A health check of a load balancer connects and hangs up.
  if (stream->was_addressed()) {
    failed_->add(1);
    log_->say("TLS handshake failed with ", stream->remote_address(), stream->failure());
  }
  newcomer.done(status, {});
}

void Newcomers::end() {
  ended_ = true;
  verified_->end();
  for (auto& [number, newcomer] : std::exchange(newcomers_, {})) {
    turn_away(std::move(newcomer), make_status(StatusCode::cancelled, "the transport has stopped"));
  }
}

}  // namespace grey::tls
