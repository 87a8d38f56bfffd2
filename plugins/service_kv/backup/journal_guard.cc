#include "backup/journal_guard.h"

#include "backup/chain_calls.h"
#include "grey/glue/plugin.h"
#include "runtime/loops.h"

namespace grey::kv {
namespace {

constexpr uint64_t kJournalCheckBytes = 1 << 20;  // of growth, between two checks
// Left for the Raft log and the engine's flushes.
constexpr uint64_t kJournalReserveBytes = 256 << 20;
// An engine frees erased records only by compacting them, which takes time and space.
constexpr uint64_t kFreeBytesPerJournalByte = 3;
// LMDB erases record by record, and its write buffers must absorb the writes meanwhile.
constexpr uint64_t kMaxJournalEntries = 16'000'000;
constexpr uint64_t kJournalCheckNs = 2'000'000'000;

}  // namespace

JournalGuard::JournalGuard(Scope* scope, RouterShared* shared)
    : scope_(scope),
      shared_(shared),
      gauge_(Ref<Instrument>::adopt(shared->host->meter()->instrument(
          MetricKind::gauge, "grey_kv_journal_bytes",
          "Changes that this node's replicas keep until a backup agent has stored them.", "",
          nullptr, 0))) {
  shared->journal_resized = [this](JournalSize from, JournalSize to) { resized(from, to); };
}

// The differences wrap around when a journal shrinks, and so do the sums.
void JournalGuard::resized(JournalSize from, JournalSize to) {
  stored_bytes_ += to.bytes - from.bytes;
  stored_entries_ += to.entries - from.entries;
  gauge_->add(static_cast<double>(to.bytes) - static_cast<double>(from.bytes));
  if (to.bytes <= from.bytes) return;
  const uint64_t growth = to.bytes - from.bytes;
  const uint64_t before = grown_bytes_.fetch_add(growth);
  if (before / kJournalCheckBytes == (before + growth) / kJournalCheckBytes) return;
  post(scope_->loop(), [this] { watching_ ? grown_.notify() : scope_->spawn(watch_disk()); });
}

// The period covers a disk that fills for other reasons, and a close that has failed.
Async<> JournalGuard::watch_disk() {
  watching_ = true;
  while (!scope_->stopping() && stored_bytes_ >= kJournalCheckBytes) {
    const uint64_t next_ns = scope_->now_ns() + kJournalCheckNs;
    co_await check_disk();
    co_await scope_->wait(&grown_, next_ns);
  }
  watching_ = false;
}

Async<> JournalGuard::check_disk() {
  uint64_t free_bytes = 0;
  bool is_known = false;
  const auto measure = [&] { is_known = shared_->host->files()->free_bytes(&free_bytes).ok(); };
  const bool has_run = co_await on_worker(scope_->loop(), shared_->host->workers(), measure);
  if (!has_run || scope_->stopping()) co_return;
  const uint64_t bytes = stored_bytes_;
  if (is_known && free_bytes < kJournalReserveBytes + kFreeBytesPerJournalByte * bytes) {
    close_chains("its journals take " + std::to_string(bytes >> 20) + " MiB, and only " +
                 std::to_string(free_bytes >> 20) + " MiB of disk space are free");
  } else if (stored_entries_ > kMaxJournalEntries) {
    close_chains("more than " + std::to_string(kMaxJournalEntries) + " writes await an agent");
  }
}

void JournalGuard::close_chains(const std::string& reason) {
  const uint64_t now_ns = scope_->now_ns();
  Router* router = shared_->routers[0].get();
  if (now_ns < next_close_ns_ || !router->serving()) return;
  next_close_ns_ = now_ns + kJournalCheckNs;
  log_line(shared_->host, LogLevel::warning, "ending continuous backup: ", reason,
           ". Check that a backup agent runs and keeps up");
  scope_->spawn(close_chain(router, kNoJournalId), [](const ChainOutcome&) {});
}

}  // namespace grey::kv
