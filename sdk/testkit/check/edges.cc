// What is refused, and how.
#include <algorithm>
#include <cstddef>
#include <cstring>

#include "checks.h"
#include "trial.h"

namespace grey::testkit {
namespace {

void expect_too_large(Trial& trial, const Op& op) {
  const Ops ops = {put("beside", "it"), op};
  const std::vector<WriteOp> given = as_given(ops);
  const uint64_t index = trial.index(kPartition);
  const WriteBatch batch = {sizeof(WriteBatch), kPartition, index + 1, Trial::kTerm,
                            given.data(),       2,          0};
  const Status status = trial.engine().write(batch);
  if (status.code != StatusCode::too_large) {
    trial.wrong("limits() allows keys of " + std::to_string(trial.engine().limits().longest_key) +
                " and values of " + std::to_string(trial.engine().limits().longest_value) +
                " bytes; a batch with a key of " + std::to_string(op.key.size()) +
                " and a value of " + std::to_string(op.value.size()) + " returned " +
                grey::describe(status) + " instead of too_large");
  }
  trial.scan(kPartition);  // nothing of it is there
}

}  // namespace

void check_limits(const Job& job) {
  constexpr uint64_t kMostTried = 4 << 20;
  constexpr uint64_t kLeastKey = 2;
  Trial trial(job);
  trial.open(kPartition);
  const StorageLimits limits = trial.engine().limits();
  if (limits.longest_key < kLeastKey || limits.longest_value < 1024) {
    trial.wrong("limits() reports " + std::to_string(limits.longest_key) + " bytes for a key and " +
                std::to_string(limits.longest_value) + " for a value: too small to be usable");
  }
  const uint64_t key = std::min(limits.longest_key, kMostTried / 4);
  const uint64_t value = std::min(limits.longest_value, kMostTried);
  // Long ones that differ only at their ends.
  Ops ops = {put("k", std::string(value, 'v'))};
  for (const char last : {'a', 'b'}) {
    for (uint64_t size = key; size > 1; size /= 2) {
      ops.push_back(put(std::string(size - 1, 'k') + last, std::to_string(size)));
    }
  }
  trial.write(kPartition, ops);
  for (const bool flushed : {false, true}) {
    if (flushed) trial.flush();
    trial.scan(kPartition);
    trial.scan(kPartition, {.reverse = true, .max_items = 3});
    for (const Op& op : ops) trial.get(kPartition, op.key);
  }
  if (key < kMostTried / 4) expect_too_large(trial, put(std::string(key + 1, 'k'), "1"));
  if (value < kMostTried) expect_too_large(trial, put("k", std::string(value + 1, 'v')));
  trial.write(kPartition, {erase(ops.back().key), erase(ops[1].key)});
  trial.scan(kPartition);
}

// What an engine cannot hand to a worker it refuses with `busy`, and the caller asks again.
void check_queues(const Job& job) {
  Trial trial(job);
  trial.open(kPartition);
  trial.write(kPartition, {put("a", "1")});
  Engine& engine = trial.engine();
  const auto accept = [&](const char* what, const Answer& answer) {
    if (answer.status.ok() || answer.status.code == StatusCode::busy) return;
    trial.wrong(std::string(what) + " while the worker queue was full returned " +
                grey::describe(answer.status) + " instead of ok or busy");
  };
  engine.host().fake_workers().full = true;
  accept("submit_get", engine.ask<Value>("submit_get", [&](Value* done) {
    engine.storage().submit_get(engine.loop(), kPartition, view_of("a"), done);
  }));
  ScanRequest request{};
  request.struct_size = sizeof(request);
  request.partition = kPartition;
  request.max_items = 10;
  request.max_bytes = 1000;
  accept("submit_scan", engine.ask<Page>("submit_scan", [&](Page* done) {
    engine.storage().submit_scan(engine.loop(), &request, done);
  }));
  accept("submit_flush", engine.ask<Told>("submit_flush", [&](Told* done) {
    engine.storage().submit_flush(engine.loop(), done);
  }));
  engine.host().fake_workers().full = false;
  trial.flush();
  trial.get(kPartition, "a");
  trial.scan(kPartition);
}

void check_sizes(const Job& job) {
  Trial trial(job);
  trial.open(kPartition);
  trial.write(kPartition, {put("a", "1")}, 5);
  const auto complain = [&](const char* what) {
    trial.wrong(std::string(what) + " wrote past the caller's struct_size; use grey::fill_struct");
  };
  PartitionState state;
  std::memset(static_cast<void*>(&state), 0x55, sizeof(state));
  state.struct_size = offsetof(PartitionState, applied_index);
  const PartitionState before = state;
  (void)trial.engine().storage().open_partition(kPartition, &state);
  if (state.exists != 1)
    trial.wrong("open_partition did not set `exists`, which is within struct_size");
  if (state.applied_index != before.applied_index) complain("open_partition");
  StorageStatistics statistics;
  std::memset(static_cast<void*>(&statistics), 0x55, sizeof(statistics));
  statistics.struct_size = offsetof(StorageStatistics, live_keys);
  const StorageStatistics untouched = statistics;
  trial.engine().storage().statistics(&statistics);
  if (statistics.live_keys != untouched.live_keys) complain("statistics");
  StorageLimits limits;
  std::memset(static_cast<void*>(&limits), 0x55, sizeof(limits));
  limits.struct_size = offsetof(StorageLimits, longest_value);
  const StorageLimits unchanged = limits;
  trial.engine().storage().limits(&limits);
  if (limits.longest_value != unchanged.longest_value) complain("limits");
}

}  // namespace grey::testkit
