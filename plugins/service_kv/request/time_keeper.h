// Moves a shard's time while this node leads it, and has what has expired erased.
#ifndef GREY_SERVICE_KV_TIME_KEEPER_H_
#define GREY_SERVICE_KV_TIME_KEEPER_H_

#include <cstdint>
#include <optional>
#include <vector>

#include "grey/glue/plugin.h"
#include "request/served_clock.h"
#include "shard/state_machine.h"

namespace grey::kv {

// What it needs of its group. All on the group's loop.
class TimeKeeperHost {
 public:
  virtual KvMachine* timed_machine() = 0;
  virtual ServedClock* served_clock() = 0;
  // False: not now.
  virtual bool propose_upkeep(const Buffer& command, Proposal* proposal) = 0;
  // Commands with a time to live can be proposed now.
  virtual void time_has_begun() = 0;
  // The home of the lease should be asked whether it still exists.
  virtual void reference_is_due(const LeaseId& id) = 0;
  // The lease was revoked, and `group` may not know that.
  virtual void reference_is_revoked(uint32_t group, const LeaseId& id) = 0;
  virtual void expired(uint64_t keys) = 0;

 protected:
  ~TimeKeeperHost() = default;
};

// A leader's time is what it has applied, and what it has served since. So it never runs ahead of
// an earlier leader's, and stands still while nobody leads. When keys are due they are erased by an
// entry that moves the clock, too; before that it is moved now and then, so that a successor loses
// little. A shard in which nothing expires has no such entries.
class TimeKeeper final : private WriteProposal, private Task {
 public:
  TimeKeeper(TimeKeeperHost* host, Loop* loop);
  ~TimeKeeper();

  // This replica leads in that term; 0: it does not.
  void lead(uint64_t term);
  // Of a put that is proposed now, rounded up: no key goes too early. 0: the shard has no time so
  // far. It begins with an entry of its own, and time_has_begun() tells.
  ShardTime stamp();
  // Likewise, but 0 while the clock is idle. The log's time is then current.
  ShardTime running_stamp() { return runs_ ? stamp() : 0; }
  // Proposes the current time if any key has a TTL. The log's time can be minutes behind, and a
  // backup computes the remaining TTLs from it.
  void record_time();
  // A key was applied that expires then.
  void timed(ShardTime expires);
  // The shard cannot take keep-alives. Stops its time until it has committed a sweep again.
  void pause();

 private:
  enum class Step { idle, begin, time, scan, sweep, probe };

  uint64_t led_ns();
  ShardTime now();
  void begin();
  void rest();
  ShardTime issue(ShardTime stamp);
  bool is_stamp_pending() const;
  void check_progress();
  void propose(Step step, const Buffer& command);
  void look();
  void found(Status status, ShardTime now, const std::vector<DueKey>& due, ShardTime next);
  void wait();
  void again_in(uint64_t ms);

  void resolved(ProposalOutcome outcome, Status why, uint64_t index) noexcept override;
  void run() noexcept override;  // the timer

  TimeKeeperHost* const host_;
  Loop* const loop_;
  Ref<Timer> timer_;
  uint64_t term_ = 0;
  Step step_ = Step::idle;  // under way
  uint64_t began_ns_ = 0;   // a sweep
  ShardTime next_ = 0;      // when the next key is due; 0: none is known
  bool looks_ = false;      // some may be due of which nothing is known
  ShardTime swept_ = 0;     // no timer is left below it
  ShardTime reach_ = 0;     // up to where the sweep under way does that
  bool runs_ = false;       // the served clock is in use, and `base_` was the time at `base_at_`
  ShardTime base_ = 0;
  uint64_t base_at_ns_ = 0;
  std::optional<uint64_t> paused_at_ns_;  // on the served clock; only while `runs_`
  // Pauses the clock unless the log reaches `awaited_` in time.
  FunctionTask check_progress_{[this] { check_progress(); }};
  Ref<Timer> watchdog_{Ref<Timer>::adopt(loop_->make_timer(&check_progress_))};
  ShardTime awaited_ = 0;        // 0: the watchdog is not armed
  uint64_t armed_at_index_ = 0;  // applied; a stamp may equal the time in the log
  ShardTime issued_ = 0;         // the latest stamp
  uint64_t issued_at_index_ = 0;  // applied
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_TIME_KEEPER_H_
