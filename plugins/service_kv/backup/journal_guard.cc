#include "backup/journal_guard.h"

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
// LMDB erases record by record, and its write buffers must absorb the writes meanwhile.
constexpr uint64_t kMaxJournalEntries = 16'000'000;
constexpr uint64_t kJournalCheckNs = 2'000'000'000;

}  // namespace

JournalGuard::JournalGuard(RouterShared* shared)
    : shared_(shared),
      gauge_(Ref<Instrument>::adopt(shared->host->meter()->instrument(
          MetricKind::gauge, "grey_kv_journal_bytes",
          "Changes that this node's replicas keep until a backup agent has stored them.", "",
          nullptr, 0))),
      timer_(Ref<Timer>::adopt(shared->host->loop(0)->make_timer(this))) {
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
  post(shared_->host->loop(0), [this] { run(); });
}

// The timer covers a disk that fills for other reasons, and a close that has failed.
void JournalGuard::run() noexcept {
  if (stopped_ || stored_bytes_ < kJournalCheckBytes) return;
  Host* host = shared_->host;
  timer_->arm(host->loop(0)->now_ns() + kJournalCheckNs);
  if (checking_) return;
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
  const uint64_t bytes = stored_bytes_;
  if (free_bytes && *free_bytes < kJournalReserveBytes + kFreeBytesPerJournalByte * bytes) {
    close_chains("its journals take " + std::to_string(bytes >> 20) + " MiB, and only " +
                 std::to_string(*free_bytes >> 20) + " MiB of disk space are free");
  } else if (stored_entries_ > kMaxJournalEntries) {
    close_chains("more than " + std::to_string(kMaxJournalEntries) + " writes await an agent");
  }
}

void JournalGuard::close_chains(const std::string& reason) {
  const uint64_t now_ns = shared_->host->loop(0)->now_ns();
  Router* router = shared_->routers[0].get();
  if (now_ns < next_close_ns_ || !router->serving()) return;
  next_close_ns_ = now_ns + kJournalCheckNs;
  log_line(shared_->host, LogLevel::warning, "ending continuous backup: ", reason,
           ". Check that a backup agent runs and keeps up");
  close_chain(router, kNoJournalId, [](const ChainOutcome&) {});
}

void JournalGuard::stop(Stopped stopped) {
  stopped_ = std::move(stopped);
  timer_ = {};
  if (!checking_) std::exchange(stopped_, [] {})();
}

}  // namespace grey::kv
