// The state machine that the consensus suite replicates.
#ifndef GREY_TESTKIT_CHECK_CONSENSUS_MODEL_MACHINE_H_
#define GREY_TESTKIT_CHECK_CONSENSUS_MODEL_MACHINE_H_

#include <functional>
#include <string>

#include "history.h"

namespace grey::testkit::consensus {

// What a replica's state machine keeps through a crash.
struct DurableState {
  AppliedState applied{};
  std::string label;
};

// A check may change these at any time.
struct MachineBehavior {
  uint32_t block_percent = 30;  // of apply() calls return would_block
  uint32_t foretell_percent = 30;
  uint32_t busy_percent = 20;  // of the snapshot calls that may return busy
  uint64_t apply_ms = 3;       // the longest that a blocked apply() takes
  uint64_t make_durable_ms = 20;
  bool flushes_unasked = true;
  bool apply_fails = false;
  bool apply_hangs = false;  // a blocked apply() does not complete while this is set
};

// Its state is just its position: History checks that the entries up to there are the group's.
class ModelMachine final : public StateMachine {
 public:
  // All pointers are borrowed. `on_change` is called for group_changed().
  ModelMachine(const Site& site, History* history, DurableState* durable,
               const MachineBehavior* behavior, std::function<void()> on_change);

  const AppliedState& state() const { return state_; }
  uint64_t flushed_index() const { return durable_->applied.index; }
  bool blocked() const { return blocked_; }
  // The group's stop() has completed: any further call breaks a rule.
  void close() { closed_ = true; }

  AppliedState applied() noexcept override;
  Status apply(const CommittedEntry* entries, uint32_t count, Completion* later) noexcept override;
  uint64_t durable_index() noexcept override;
  void make_durable(Completion* done) noexcept override;
  Status open_snapshot(SnapshotReader** out) noexcept override;
  Status begin_install(AppliedState state, ByteView label, SnapshotWriter** out) noexcept override;
  ByteView installed_label() noexcept override;
  void group_changed() noexcept override;
  bool foretell(const CommittedEntry* entry) noexcept override;

 private:
  // False if the process has lost power and the call does not count.
  bool enter(const char* method) const;
  // The same for the methods that only return a value, which open_group() may call.
  void enter_getter(const char* method) const;
  bool chance(uint32_t percent) const { return site_.stage().random().chance(percent); }
  void check_batch(const CommittedEntry* entries, uint32_t count) const;
  void execute_later(const CommittedEntry* entries, uint32_t count, Completion* done);
  Status execute(const CommittedEntry* entries, uint32_t count);
  void flush_periodically();
  void flush(AppliedState state);

  const Site site_;
  History* const history_;
  DurableState* const durable_;
  const MachineBehavior* const behavior_;
  const std::function<void()> on_change_;
  AppliedState state_;
  uint64_t installs_begun_ = 0;
  bool installing_ = false;
  bool blocked_ = false;
  bool failed_ = false;
  bool closed_ = false;
};

}  // namespace grey::testkit::consensus

#endif  // GREY_TESTKIT_CHECK_CONSENSUS_MODEL_MACHINE_H_
