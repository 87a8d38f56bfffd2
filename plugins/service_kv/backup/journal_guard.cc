#include "backup/journal_guard.h"

#include <algorithm>
#include <utility>

#include "backup/chain_calls.h"
#include "grey/glue/plugin.h"

namespace grey::kv {
namespace {

constexpr uint64_t kJournalCheckBytes = 1 << 20;  // of growth, between two checks
// Left for the Raft log and the engine's flushes.
constexpr uint64_t kJournalReserveBytes = 256 << 20;
// An engine frees erased records only by compacting them, which takes time and space.
constexpr uint64_t kFreeBytesPerJournalByte = 3;
constexpr uint64_t kJournalClosePauseNs = 2'000'000'000;

}  // namespace

JournalGuard::JournalGuard(RouterShared* shared)
    : shared_(shared),
      gauge_(Ref<Instrument>::adopt(shared->host->meter()->instrument(
          MetricKind::gauge, "grey_kv_journal_bytes",
          "Changes that this node's replicas keep until a backup agent has stored them.", "",
          nullptr, 0))) {
  shared->journal_resized = [this](int64_t change_bytes) { resized(change_bytes); };
}

void JournalGuard::resized(int64_t change_bytes) {
  stored_bytes_ += change_bytes;
  gauge_->add(static_cast<double>(change_bytes));
  if (change_bytes <= 0) return;
  const auto growth = static_cast<uint64_t>(change_bytes);
  const uint64_t before = grown_bytes_.fetch_add(growth);
  if (before / kJournalCheckBytes == (before + growth) / kJournalCheckBytes) return;
  post(shared_->host->loop(0), [this] { check(); });
}

void JournalGuard::check() {
  if (stopped_ || checking_) return;
  Host* host = shared_->host;
  checking_ = submit(host->workers(), [this, host] {
    uint64_t bytes = 0;
    const bool known = host->files()->free_bytes(&bytes).ok();
    post(host->loop(0),
         [this, known, bytes] { checked(known ? std::optional(bytes) : std::nullopt); });
  });
}

void JournalGuard::checked(std::optional<uint64_t> free_bytes) {
  checking_ = false;
  if (stopped_) return std::exchange(stopped_, [] {})();
  const auto stored = static_cast<uint64_t>(std::max<int64_t>(stored_bytes_, 0));
  const uint64_t now_ns = shared_->host->loop(0)->now_ns();
  Router* router = shared_->routers[0].get();
  if (!free_bytes || *free_bytes >= kJournalReserveBytes + kFreeBytesPerJournalByte * stored ||
      now_ns < next_close_ns_ || !router->serving()) {
    return;
  }
  next_close_ns_ = now_ns + kJournalClosePauseNs;
  log_line(shared_->host, LogLevel::warning, "ending continuous backup: its journal takes ",
           stored >> 20, " MiB, and only ", *free_bytes >> 20,
           " MiB of disk space are free. Add disk space, and check that a backup agent runs");
  close_chain(router, kNoJournalId, [](const ChainOutcome&) {});
}

void JournalGuard::stop(Stopped stopped) {
  stopped_ = std::move(stopped);
  if (!checking_) std::exchange(stopped_, [] {})();
}

}  // namespace grey::kv
