#include "request/txn_resolver.h"

#include <memory>

namespace grey::kv {
namespace {

constexpr uint64_t kResolveTimeoutNs = 3'000'000'000;
constexpr uint64_t kResolveDelayNs = 1'000'000;
// Nothing waits for a finish, so it collects many transactions.
constexpr uint64_t kFinishDelayNs = 50'000'000;

}  // namespace

void TxnResolver::resolve(uint32_t group, const Resolution& resolution, Done done) {
  add_resolve(group, resolution, std::move(done));
  if (std::exchange(send_is_due_, true)) return;
  calls_->soon([this] {
    send_is_due_ = false;
    send_resolves();
  });
}

void TxnResolver::send_resolves() {
  if (!resolves_.empty()) send(std::exchange(resolves_, {}));
}

void TxnResolver::add_resolve(uint32_t group, const Resolution& resolution, Done done) {
  Batch& batch = resolves_[{group, false}];
  batch.list.items.push_back(resolution);
  if (done) batch.waiters.push_back(std::move(done));
}

void TxnResolver::complete(const Resolution& resolution, uint32_t home,
                           const std::vector<Participant>& participants, bool abandoned,
                           Done done) {
  struct Progress {
    size_t missing;
    bool resolved;
    Done done;
  };
  auto progress = std::make_shared<Progress>(Progress{participants.size(), true, std::move(done)});
  for (const Participant& participant : participants) {
    add_resolve(participant.group, resolution, [=, this](bool resolved) {
      progress->resolved = progress->resolved && resolved;
      if (--progress->missing != 0) return;
      if (progress->resolved) return finish(home, resolution, abandoned, progress->done);
      if (progress->done) progress->done(false);
    });
  }
  if (std::exchange(send_is_timed_, true)) return;
  calls_->after(kResolveDelayNs, [this] {
    send_is_timed_ = false;
    send_resolves();
  });
}

void TxnResolver::finish(uint32_t home, const Resolution& resolution, bool abandoned, Done done) {
  if (finishes_.empty()) {
    calls_->after(kFinishDelayNs, [this] { send(std::exchange(finishes_, {})); });
  }
  Batch& batch = finishes_[{home, abandoned}];
  batch.list.type = CommandType::finish;
  batch.list.abandoned = abandoned;
  batch.list.items.push_back(resolution);
  if (done) batch.waiters.push_back(std::move(done));
}

void TxnResolver::send(Batches&& batches) {
  const uint64_t deadline_ns = calls_->loop()->now_ns() + kResolveTimeoutNs;
  for (auto& [target, batch] : batches) {
    calls_->call(
        {OperationKind::txn_step, target.first, encode_txn_list(batch.list), deadline_ns, true},
        [waiters = std::move(batch.waiters)](const Operation& answer) {
          for (const Done& done : waiters) done(answer.code == KvCode::ok);
        });
  }
}

}  // namespace grey::kv
