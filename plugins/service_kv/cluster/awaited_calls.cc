#include "cluster/awaited_calls.h"

#include <memory>
#include <utility>

namespace grey::kv {

Async<ControlLeader> control_leader(Control* control) {
  Awaited<ControlLeader> leader;
  control->ask_leader(leader.callback());
  co_return co_await leader;
}

Async<StrayKeys> await_stray_keys(Router* router, const StrayScan& scan) {
  Awaited<StrayKeys> found;
  find_stray_keys(router, scan, found.callback());
  co_return co_await found;
}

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
