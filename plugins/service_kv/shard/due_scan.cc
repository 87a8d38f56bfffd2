#include "shard/due_scan.h"

#include <memory>
#include <string>
#include <utility>

namespace grey::kv {
namespace {

// Deletes itself when the engine has responded.
struct DueScan final : ScanDone {
  void page(Status status, const ScanItem* items, uint32_t count, bool more) noexcept override {
    const std::unique_ptr<DueScan> self(this);
    std::vector<DueKey> due;
    ShardTime next = 0;
    for (uint32_t i = 0; i < count && next == 0; ++i) {
      DueKey timer;
      if (!decode_timer_key(items[i].key, &timer)) continue;  // from a newer version
      if (timer.expires > now || due.size() == kMostSwept) {
        next = timer.expires;
      } else {
        due.push_back(std::move(timer));
      }
    }
    if (next == 0 && more) next = now;
    if (engine->end()) done(status, std::move(due), next);
  }
  EngineCalls* engine = nullptr;
  ShardTime now = 0;
  std::string start;
  std::string end;
  DueDone done;
};

}  // namespace

void scan_due_keys(EngineCalls* engine, ShardTime from, ShardTime now, DueDone done) {
  auto* scan = new DueScan;
  scan->engine = engine;
  scan->now = now;
  scan->start = timer_bound(from);
  scan->end = timer_bound(~ShardTime{0});
  scan->done = std::move(done);
  ScanRequest request{};
  request.struct_size = sizeof(request);
  request.partition = engine->partition();
  request.start = view_of(scan->start);
  request.end = view_of(scan->end);
  request.max_items = kMostSwept + 1;
  request.max_bytes = 4 << 20;
  request.keys_only = 1;
  engine->begin();
  engine->storage()->submit_scan(engine->loop(), &request, scan);
}

}  // namespace grey::kv
