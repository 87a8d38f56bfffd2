// The ways to make a batch fail midway: an operation that the engine refuses, a full worker queue,
// and a write error. full_disk.cc does the same with a real disk.
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <random>
#include <set>

#include "apart.h"
#include "checks.h"
#include "failed_batch.h"
#include "write_fault.h"

namespace grey::testkit {
namespace {

constexpr std::array kWritePaths = {WritePath::try_write, WritePath::submit_write};
constexpr std::array kSequels = {Sequel::crash, Sequel::flush, Sequel::next_batch};

// More operations, and more bytes, than an engine is likely to process in one piece.
constexpr uint32_t kManyOps = 1100;
constexpr uint32_t kLargeValues = 64;
constexpr uint64_t kLargeValueBytes = 64 << 10;
// A faulty engine stores the oversized bytes, so higher limits are not tested.
constexpr uint64_t kHighestTestedLimit = 1 << 30;

// Runs each step of a scenario in a process of its own, on the scenario's directory.
class Scenarios {
 public:
  explicit Scenarios(const Job& job) : outer_(job), job_(job) {
    job_.notes = &notes_;
    job_.folder += "/scenario";
    clear();
  }

  // The job for engines inside run().
  const Job& job() const { return job_; }
  // Values that outlive a step's process.
  enum Mark : uint8_t { kStatus, kInconclusive, kWrites, kLongestKey, kLongestValue };
  std::atomic<uint64_t>& mark(Mark mark) { return notes_.mark(mark); }

  // False if the step ended while it had kInconclusive set.
  bool run(const std::function<void()>& step) {
    mark(kInconclusive) = 0;
    const Ending ending = run_apart(notes_, step, 10 * job_.patience_ms);
    if (mark(kInconclusive) != 0) return false;
    if (ending.kind == Ending::Kind::fine) return true;
    if (ending.kind == Ending::Kind::skipped) outer_.notes->skip(ending.text);
    outer_.notes->log(notes_.last_log());
    outer_.notes->wrong(ending.text);
  }

  // `first_process` submits the batch and calls finish(). A second process checks what is left.
  void run_with_restart(const FailedBatch& batch, const std::function<void()>& first_process) {
    if (run(first_process) && job_.keeps) {
      run([&] {
        Trial trial(job_);
        batch.check_after_restart(trial,
                                  make_status(static_cast<StatusCode>(mark(kStatus).load())));
      });
    }
    clear();
  }
  void finish(const FailedBatch& batch, Trial& trial, Status status, Sequel sequel) {
    mark(kStatus) = static_cast<uint64_t>(status.code);
    batch.finish(trial, status, sequel);
  }

  StorageLimits limits() {
    run([&] {
      const StorageLimits found = Engine(job_).limits();
      mark(kLongestKey) = found.longest_key;
      mark(kLongestValue) = found.longest_value;
    });
    clear();
    return {sizeof(StorageLimits), 0, mark(kLongestKey), mark(kLongestValue)};
  }

  void clear() const {
    std::filesystem::remove_all(job_.folder);
    std::filesystem::create_directory(job_.folder);
  }

 private:
  const Job& outer_;
  Notes notes_;
  Job job_;
};

struct BadOp {
  std::string cause;
  WriteOp op;
  // False where grey/storage.h leaves the outcome open. The engine may then accept the batch or
  // abort, and only a failure is checked.
  bool must_be_too_large;
};

// Zeros that take no memory, mapped until the process ends.
ByteView untouched_bytes(const Job& job, uint64_t size) {
  void* bytes =
      ::mmap(nullptr, size, PROT_READ, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
  if (bytes == MAP_FAILED) job.notes->skip("cannot map " + std::to_string(size) + " bytes");
  return {static_cast<const uint8_t*>(bytes), size};
}

std::vector<BadOp> bad_ops(const Job& job, const StorageLimits& limits) {
  const ByteView text = view_of("bad");
  std::vector<BadOp> ops;
  if (limits.longest_key <= kHighestTestedLimit) {
    const ByteView key = untouched_bytes(job, limits.longest_key + 1);
    ops.push_back({"with an oversized key", {WriteKind::put, 0, key, text}, true});
    ops.push_back({"that erases an oversized key", {WriteKind::erase, 0, key, {}}, false});
  }
  if (limits.longest_value <= kHighestTestedLimit) {
    const ByteView value = untouched_bytes(job, limits.longest_value + 1);
    ops.push_back({"with an oversized value", {WriteKind::put, 0, text, value}, true});
  }
  ops.push_back({"with an empty key", {WriteKind::put, 0, {text.data, 0}, text}, false});
  ops.push_back({"with an unknown WriteKind", {static_cast<WriteKind>(99), 0, text, text}, false});
  return ops;
}

void try_bad_op(Scenarios& scenarios, const BadOp& bad, WritePath path, Sequel sequel) {
  const FailedBatch batch(bad.cause, path, kManyOps, 8);
  scenarios.run_with_restart(batch, [&] {
    Trial trial(scenarios.job());
    batch.prepare(trial);
    std::atomic<uint64_t>& inconclusive = scenarios.mark(Scenarios::kInconclusive);
    const Status status = batch.submit(trial, bad.op, true, [&](bool in_call) {
      inconclusive = in_call && !bad.must_be_too_large ? 1 : 0;
    });
    const bool deferred = path == WritePath::try_write && status.code == StatusCode::would_block;
    if (bad.must_be_too_large && status.code != StatusCode::too_large && !deferred) {
      trial.set_context("");
      trial.wrong(batch.describe_outcome(status) +
                  " instead of too_large; greyd may call submit_write without try_write");
    }
    if (status.ok()) {
      inconclusive = 1;
      ::_exit(0);
    }
    scenarios.finish(batch, trial, status, sequel);
  });
}

// A valid batch, which the engine may refuse with `busy` or `would_block`.
void try_full_queue(Scenarios& scenarios, const FailedBatch& batch, Sequel sequel) {
  scenarios.run_with_restart(batch, [&] {
    Trial trial(scenarios.job());
    batch.prepare(trial);
    const Status status = batch.submit(trial, std::nullopt, false, [&](bool in_call) {
      trial.engine().host().fake_workers().full = in_call;
    });
    scenarios.finish(batch, trial, status, sequel);
  });
}

// A refused first batch must not create the partition, and a refused add must not reach the import.
void try_first_batch_and_import(const Job& job, const BadOp& bad) {
  Trial trial(job);
  Engine& engine = trial.engine();
  const WriteOp good = {WriteKind::put, 0, view_of("a"), view_of("refused")};
  const std::array ops = {good, bad.op};
  const WriteBatch batch = {sizeof(WriteBatch), kPartition, 1, Trial::kTerm, ops.data(), 2, 0};
  trial.open(kPartition);
  trial.set_context("after a first batch " + bad.cause + ": ");
  engine.ask_until_ready<Told>("submit_write of a batch " + bad.cause, [&](Told* done) {
    engine.storage().submit_write(engine.loop(), &batch, done);
  });
  trial.open(kPartition);
  trial.scan(kPartition);

  trial.set_context("after submit_add of items " + bad.cause + ": ");
  Trial::Import import = trial.begin_import(kPartition, 5, "label");
  // Keys must ascend, and the oversized key consists of zeros.
  const ScanItem items[] = {{{untouched_bytes(job, 1).data, 1}, good.value},
                            {bad.op.key, bad.op.value}};
  const Told& added = engine.ask_until_ready<Told>("submit_add " + bad.cause, [&](Told* done) {
    import.handle->submit_add(engine.loop(), items, 2, view_of("refused"), done);
  });
  if (added.status.code != StatusCode::too_large) {
    trial.wrong("it returned " + grey::describe(added.status) + " instead of too_large");
  }
  trial.add(import, numbered(0, 10, "imported"));
  trial.commit(import);
  trial.scan(kPartition);
  trial.restart();
}

struct Fault {
  WriteFault::Kind kind;
  uint64_t after;
};

void try_write_fault(Scenarios& scenarios, const FailedBatch& batch, Fault fault, Sequel sequel) {
  scenarios.run_with_restart(batch, [&] {
    WriteFault injected(fault.kind, fault.after);
    if (!injected.works()) {
      scenarios.job().notes->skip("cannot intercept system calls on this machine");
    }
    Trial trial(scenarios.job());
    batch.prepare(trial);
    const Status status = batch.submit(trial, std::nullopt, true, [&](bool in_call) {
      in_call ? injected.arm() : injected.disarm();
    });
    scenarios.mark(Scenarios::kWrites) = injected.writes();
    scenarios.finish(batch, trial, status, sequel);
  });
}

// After how many of a batch's `writes` to inject a fault: at both ends, in the middle, at random.
std::set<uint64_t> fault_points(const Job& job, uint64_t writes) {
  if (writes == 0) return {};
  std::set<uint64_t> points = {0, writes / 2, writes - 1};
  std::mt19937_64 random(job.seed);
  for (uint64_t i = 0; i < job.times; ++i) points.insert(random() % writes);
  return points;
}

}  // namespace

void check_refusals(const Job& job) {
  Scenarios scenarios(job);
  const StorageLimits limits = scenarios.limits();
  const std::vector<BadOp> ops = bad_ops(job, limits);
  const uint64_t value_bytes = std::min(limits.longest_value, kLargeValueBytes);
  for (const WritePath path : kWritePaths) {
    const FailedBatch large("while the worker queue was full", path, kLargeValues, value_bytes);
    for (const Sequel sequel : kSequels) {
      for (const BadOp& bad : ops) try_bad_op(scenarios, bad, path, sequel);
      try_full_queue(scenarios, large, sequel);
    }
  }
  for (const BadOp& bad : ops) {
    if (!bad.must_be_too_large) continue;
    scenarios.run([&] { try_first_batch_and_import(scenarios.job(), bad); });
    scenarios.clear();
  }
}

void check_io_errors(const Job& job) {
  if (!job.keeps) job.notes->skip("the engine is volatile");
  Scenarios scenarios(job);
  const uint64_t value_bytes = std::min(scenarios.limits().longest_value, kLargeValueBytes);
  for (const WritePath path : kWritePaths) {
    const FailedBatch undisturbed("without a fault", path, kLargeValues, value_bytes);
    try_write_fault(scenarios, undisturbed, {WriteFault::Kind::none, 0}, Sequel::crash);
    // An engine that only buffers the batch makes no write that could fail.
    const uint64_t writes = scenarios.mark(Scenarios::kWrites);
    for (const uint64_t after : fault_points(job, writes)) {
      for (const auto kind : {WriteFault::Kind::io_error, WriteFault::Kind::disk_full}) {
        const FailedBatch batch(
            std::string("that hit ") + (kind == WriteFault::Kind::io_error ? "EIO" : "ENOSPC") +
                " at file write " + std::to_string(after + 1) + " of " + std::to_string(writes),
            path, kLargeValues, value_bytes);
        for (const Sequel sequel : kSequels) {
          try_write_fault(scenarios, batch, {kind, after}, sequel);
        }
      }
    }
  }
}

}  // namespace grey::testkit
