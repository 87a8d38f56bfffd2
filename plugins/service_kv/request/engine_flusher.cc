#include "request/engine_flusher.h"

#include <algorithm>

#include "grey/glue/memory_share.h"

namespace grey::kv {
namespace {

constexpr uint64_t kFlushCheckNs = 1'000'000'000;
constexpr uint64_t kFlushNs = 30'000'000'000;

// At least RocksDB's default memtable, which an earlier flush would cut into small tables.
uint64_t flush_threshold_bytes(Host* host) {
  const uint64_t max_bytes = std::clamp<uint64_t>(host->loop_count(), 4, 16) * (16 << 20);
  return memory_share(host->config(), {16, 64 << 20, max_bytes});
}

}  // namespace

EngineFlusher::EngineFlusher(RouterShared* shared, Object* plugin)
    : JobComponent(shared->host->loop(0)),
      shared_(shared),
      plugin_(plugin),
      flush_bytes_(flush_threshold_bytes(shared->host)) {
  scope_.every(kFlushCheckNs, [this] { flush_if_due(); });
}

// The flush is not a job, because a shutdown would wait for it.
void EngineFlusher::flush_if_due() {
  const uint64_t now_ns = scope_.now_ns();
  const uint64_t bytes = shared_->unflushed_bytes.load();
  if (progress_->flushing || bytes == 0) return;
  if (bytes - progress_->refused_bytes < flush_bytes_ && now_ns - last_flush_ns_ < kFlushNs) return;
  progress_->flushing = true;
  last_flush_ns_ = now_ns;
  const auto flushed = [plugin = Ref<Object>::share(plugin_), shared = shared_,
                        progress = progress_, bytes](Status status) {
    *progress = {false, status.ok() ? 0 : bytes};
    if (status.ok()) {
      shared->unflushed_bytes -= bytes;
    } else {
      log_line(shared->host, LogLevel::warning,
               "the storage engine could not be flushed: ", describe(status));
    }
  };
  shared_->storage->submit_flush(scope_.loop(), completion(flushed));
}

}  // namespace grey::kv
