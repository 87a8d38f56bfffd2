#include "cluster/awaited_calls.h"

#include <memory>
#include <utility>

#include "grey/glue/plugin.h"
#include "grey/peers.h"

namespace grey::kv {

Async<ProbeResult> probe_address(Host* host, std::string address) {
  struct Probe final : Awaited<ProbeResult>, ProbeDone {
    void probed(Status status, const PeerInfo* info, const char* why) noexcept override {
      set(status.ok() ? ProbeResult{newcomer_of(*info), ""} : ProbeResult{std::nullopt, why});
    }
  } probe;
  host->peers()->probe(address.c_str(), &probe);
  co_return co_await probe;
}

Async<Status> await_handover(Scope* scope, Loop* target, std::function<void(Completion*)> start,
                             uint64_t deadline_ns) {
  struct Outcome {
    Status status = make_status(StatusCode::cancelled);
    Signal known;
  };
  const auto outcome = std::make_shared<Outcome>();
  const auto report = [outcome, home = scope->loop()](Status status) {
    post(home, [outcome, status] {
      outcome->status = status;
      outcome->known.notify();
    });
  };
  if (!scope->stopping()) post(target, [start, report] { start(completion(report)); });
  co_await scope->wait(&outcome->known, deadline_ns);
  co_return outcome->status;
}

}  // namespace grey::kv
