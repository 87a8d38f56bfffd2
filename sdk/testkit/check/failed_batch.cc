#include "failed_batch.h"

#include <unistd.h>

#include <algorithm>
#include <random>

#include "checks.h"

namespace grey::testkit {
namespace {

// The position identifies the content. The next batch has a lower index than the failed one, as
// when greyd applies the same entries again in smaller batches.
constexpr uint64_t kPreparedIndex = 10;
constexpr uint64_t kNextBatchIndex = 15;
constexpr uint64_t kFailedBatchIndex = 20;

Ops prepared_ops() {
  return numbered(0, 100, "old");
}

Ops next_batch_ops() {
  return {put("next", "1")};
}

WriteBatch batch_at(uint64_t index, const std::vector<WriteOp>& ops) {
  const auto count = static_cast<uint32_t>(ops.size());
  return {sizeof(WriteBatch), kPartition, index, Trial::kTerm, ops.data(), count, 0};
}

// After any other failure greyd stops the replica, so the engine need not keep working, and the
// batch may turn out to be applied as a whole.
bool is_refusal(Status status) {
  return status.code == StatusCode::busy || status.code == StatusCode::would_block ||
         status.code == StatusCode::no_space || status.code == StatusCode::too_large;
}

bool still_serves_reads(Engine& engine) {
  PartitionState state{};
  state.struct_size = sizeof(state);
  if (!engine.storage().open_partition(kPartition, &state).ok()) return false;
  ScanRequest request{};
  request.struct_size = sizeof(request);
  request.partition = kPartition;
  request.max_items = 1;
  request.max_bytes = 1;
  const Page& page = engine.ask_until_ready<Page>("submit_scan", [&](Page* done) {
    engine.storage().submit_scan(engine.loop(), &request, done);
  });
  return page.status.ok();
}

uint64_t expect_position(Trial& trial, const std::vector<uint64_t>& allowed) {
  const uint64_t index = trial.engine().open(kPartition).applied_index;
  if (std::find(allowed.begin(), allowed.end(), index) == allowed.end()) {
    trial.wrong("the partition is at index " + std::to_string(index) + " instead of " +
                std::to_string(allowed.front()));
  }
  const uint64_t durable = trial.engine().storage().durable_index(kPartition);
  if (durable > index) {
    trial.wrong("durable_index is " + std::to_string(durable) + ", but the partition is at index " +
                std::to_string(index));
  }
  return index;
}

}  // namespace

FailedBatch::FailedBatch(const std::string& cause, WritePath path, uint32_t filler,
                         uint64_t value_bytes)
    : description_(std::string(path == WritePath::try_write ? "try_write" : "submit_write") +
                   " of a batch " + cause),
      path_(path),
      ops_{put("k1000", "new"), erase("k1001"), erase_range("k1010", "k1020"), put("a", "new")} {
  std::minstd_rand random(filler);  // the values must not be compressible
  for (uint32_t i = 0; i < filler; ++i) {
    std::string value(value_bytes, '\0');
    for (char& byte : value) byte = static_cast<char>(random() >> 8);
    ops_.push_back(put("m" + std::to_string(1000 + i), std::move(value)));
  }
  middle_ = ops_.size();
  ops_.push_back(put("k1050", "new"));
  ops_.push_back(put("z", "new"));
}

void FailedBatch::prepare(Trial& trial) const {
  trial.open(kPartition);
  trial.write(kPartition, prepared_ops(), kPreparedIndex);
  trial.flush();
}

Status FailedBatch::send(Engine& engine, const WriteBatch& batch) const {
  engine.notes().asks(description_);
  if (path_ == WritePath::try_write) return engine.storage().try_write(&batch);
  const Told& told = engine.ask<Told>(description_, [&](Told* done) {
    engine.storage().submit_write(engine.loop(), &batch, done);
  });
  return told.status;
}

Status FailedBatch::submit(Trial& trial, const std::optional<WriteOp>& bad_op, bool retry_busy,
                           const Injection& inject) const {
  std::vector<WriteOp> given = as_given(ops_);
  if (bad_op) given.insert(given.begin() + static_cast<ptrdiff_t>(middle_), *bad_op);
  const WriteBatch batch = batch_at(kFailedBatchIndex, given);
  // Checking every attempt would be slow, and the reads themselves could keep an engine busy.
  int checks_left = 3;
  const auto attempt = [&] {
    inject(true);
    const Status status = send(trial.engine(), batch);
    inject(false);
    if (status.code == StatusCode::busy && checks_left-- > 0) {
      trial.set_context(describe_outcome(status) + ", but then ");
      expect_content(trial, expect_position(trial, {kPreparedIndex}));
    }
    return status;
  };
  return retry_busy ? trial.engine().call_until_ready(description_, attempt) : attempt();
}

void FailedBatch::finish(Trial& trial, Status status, Sequel sequel) const {
  const bool is_fault = !status.ok() && !is_refusal(status);
  const auto check = [&](const char* when) {
    trial.set_context(describe_outcome(status) + ", but " + when);
    if (is_fault && !still_serves_reads(trial.engine())) return;
    std::vector<uint64_t> allowed = {status.ok() ? kFailedBatchIndex : kPreparedIndex};
    if (is_fault) allowed.push_back(kFailedBatchIndex);
    expect_content(trial, expect_position(trial, allowed));
  };
  check("then ");
  if (sequel == Sequel::crash) ::_exit(0);
  if (sequel == Sequel::next_batch && is_refusal(status)) {
    write_next_batch(trial, status);
    (void)trial.engine().flush();
    return;
  }
  // An injected error may also have hit background work, so a flush is allowed to fail.
  if (trial.engine().flush().ok()) check("after a flush ");
}

void FailedBatch::write_next_batch(Trial& trial, Status failure) const {
  trial.set_context(describe_outcome(failure) + ", but after the next batch ");
  const Ops ops = next_batch_ops();
  const std::vector<WriteOp> given = as_given(ops);
  const Status status = trial.engine().write(batch_at(kNextBatchIndex, given));
  // An engine may take a while to notice that the disk has space again.
  if (!status.ok() && status.code != StatusCode::no_space) {
    trial.set_context(describe_outcome(failure) + ", and ");
    trial.wrong("the next batch returned " + grey::describe(status) +
                ": a refused batch must be rolled back");
  }
  expect_content(trial, expect_position(trial, {status.ok() ? kNextBatchIndex : kPreparedIndex}));
}

void FailedBatch::check_after_restart(Trial& trial, Status status) const {
  trial.set_context(describe_outcome(status) + ", but after a restart ");
  const uint64_t later = is_refusal(status) ? kNextBatchIndex : kFailedBatchIndex;
  expect_content(trial, expect_position(trial, {kPreparedIndex, later}));
}

std::string FailedBatch::describe_outcome(Status status) const {
  return description_ + " returned " + grey::describe(status);
}

void FailedBatch::expect_content(Trial& trial, uint64_t index) const {
  Content content;
  Story story;
  const auto add = [&](uint64_t at, const Ops& ops) {
    apply(ops, &content);
    story.note(at, ops);
  };
  add(kPreparedIndex, prepared_ops());
  if (index == kNextBatchIndex) add(index, next_batch_ops());
  if (index == kFailedBatchIndex) add(index, ops_);
  trial.expect(kPartition, index, content, story);
  // Point reads may come from a cache that scans bypass.
  for (const char* key : {"a", "k1000", "k1001", "k1010", "k1050", "m1000", "z"}) {
    trial.get(kPartition, key);
  }
  Trial::Frozen view = trial.freeze(kPartition);
  (void)trial.scan(view);
}

}  // namespace grey::testkit
