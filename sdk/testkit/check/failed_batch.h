// One batch that may fail midway, and what must hold for its partition afterwards.
#ifndef GREY_TESTKIT_CHECK_FAILED_BATCH_H_
#define GREY_TESTKIT_CHECK_FAILED_BATCH_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "trial.h"

namespace grey::testkit {

// greyd sends a large batch straight to submit_write, so that path cannot rely on try_write.
enum class WritePath : uint8_t { try_write, submit_write };

// What happens between the batch and the restart. A flush or a later write can commit what the
// failed batch left behind, and can also hide it.
enum class Sequel : uint8_t { crash, flush, next_batch };

// Runs in two processes: submit() and finish() in the first, check_after_restart() in the second.
// Each method ends the process if the engine breaks a rule.
class FailedBatch {
 public:
  // Called with true right before each write call, and with false once it has completed.
  using Injection = std::function<void(bool)>;

  // `cause` completes "a batch ...". The batch has `filler` puts of `value_bytes` before its
  // middle, besides operations of every kind on existing keys.
  FailedBatch(const std::string& cause, WritePath path, uint32_t filler, uint64_t value_bytes);

  // Writes and flushes the data that the batch will change.
  void prepare(Trial& trial) const;
  // Sends the batch, with `bad_op` in its middle if given, and returns the engine's status. `busy`
  // is retried if `retry_busy` is set. The partition must be unchanged after a `busy`.
  Status submit(Trial& trial, const std::optional<WriteOp>& bad_op, bool retry_busy,
                const Injection& inject) const;
  // Checks the partition against the `status` of submit(), and then performs the sequel.
  void finish(Trial& trial, Status status, Sequel sequel) const;
  void check_after_restart(Trial& trial, Status status) const;
  // Such as "try_write of a batch with an oversized key returned too_large".
  std::string describe_outcome(Status status) const;

 private:
  Status send(Engine& engine, const WriteBatch& batch) const;
  // Compares gets, scans and a view with the content that belongs to `index`.
  void expect_content(Trial& trial, uint64_t index) const;
  void write_next_batch(Trial& trial, Status failure) const;

  const std::string description_;
  const WritePath path_;
  Ops ops_;
  size_t middle_;
};

}  // namespace grey::testkit

#endif  // GREY_TESTKIT_CHECK_FAILED_BATCH_H_
