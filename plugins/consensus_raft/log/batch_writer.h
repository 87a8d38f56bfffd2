// Writes what the groups of a lane hand in as one stream of batches, with one sync at a time for
// all of them (group commit), and knows how much room the stream has.
#ifndef GREY_CONSENSUS_RAFT_LOG_BATCH_WRITER_H_
#define GREY_CONSENSUS_RAFT_LOG_BATCH_WRITER_H_

#include <atomic>
#include <functional>
#include <vector>

#include "grey/glue/plugin.h"
#include "log/function_completion.h"
#include "log/gathered_batch.h"
#include "log/lane_context.h"
#include "log/tail_record.h"

namespace grey::raft {

// What a segment begins with: everything about every group, so that older segments can go.
void put_segment_header(const LaneContext& lane, const SegmentStart& start, ByteWriter* out);

class BatchWriter {
 public:
  struct Hooks {
    std::function<void()> before;      // a batch is about to be closed: the last moment to add
    std::function<void()> after;       // one is durable, and whoever waited for it was told
    std::function<void()> wants_room;  // the next segment cannot be prepared
  };
  BatchWriter(LaneContext* lane, Hooks hooks);

  // The log goes on there. Blocking part of a lane's life.
  void go_on_at(const LogEnd& end);
  void attach();

  // --- The next batch: add to it, then call gathered().
  ByteWriter& bytes() { return gathering_.bytes; }
  void add_entries(LaneGroup* group, const std::vector<Entry>& entries);
  // `records` begin with those of `run`; behind them may stand the end of the carry.
  void add_carried(LaneGroup* group, ByteView records, EntryRun run, bool last);
  void add_notice(Notice notice) { gathering_.notices.push_back(std::move(notice)); }
  // The oldest of the segments that stay so far goes once the batch is durable.
  void add_drop();
  void gathered();
  // A batch is begun in this turn if anything has gathered when `before` has been called.
  void look_again();
  // Writes a batch soon, even an empty one, and starts the prepared segment with it if it fits.
  void roll();

  // What of the group is on its way is nobody's any more.
  void forget_entries(LaneGroup* group);
  void forget_notices(LaneGroup* group);

  // See the lane's.
  uint64_t waiting_since_ns() const { return waiting_since_ns_.load(std::memory_order_relaxed); }
  uint64_t take_sync_ns(uint64_t long_ns);
  bool short_of_space() const { return short_of_space_ || write_refused_; }
  bool has_room(uint64_t bytes, AppendFor purpose) const;
  // Whether so many bytes, which could as well wait, fit into segments that are there already, with
  // as much room left behind them as is kept from proposals. Otherwise terms and votes might wait
  // with them for a segment that cannot be made.
  bool has_room_now(uint64_t bytes) const;
  // Asks for a segment in which has_room_now() holds; `before` is called when it is there.
  void want_room(uint64_t bytes);

  const LogEnd& end() const { return end_; }
  // How far the lane is synced, for the tail record.
  TailRecord synced() const;
  size_t pending_drops() const { return pending_drops_; }
  bool busy() const { return under_way_ || (!lane_->failed && !gathering_.empty()); }
  // After a failure: nothing more is written, and nobody is told.
  void stop();

 private:
  void publish();
  void restart_wait();
  void submit();
  bool make_room();
  void encrypt_runs();
  void seal_and_write();
  void write_batch();
  void wait_for_space(Status status);
  void written(Status status);
  void finish_batch();
  void take_in(const PendingRun& pending);
  void segment_ready(Status status);
  bool give_up_at_close();
  void on_timer();
  void arm_timer(uint64_t deadline_ns);

  LaneContext* lane_;
  const Hooks hooks_;
  LogEnd end_;     // behind the last batch that was submitted
  LogEnd synced_;  // behind the last one that is durable, in this life of a segment:
  uint64_t synced_generation_ = 0;
  GatheredBatch gathering_;
  GatheredBatch writing_;
  ByteView write_view_{};
  uint64_t write_offset_ = 0;
  bool under_way_ = false;
  bool deferred_ = false;
  bool roll_wanted_ = false;
  uint64_t syncs_ = 0;  // since take_sync_ns()
  uint64_t syncs_total_ns_ = 0;
  uint64_t next_write_ns_ = 0;  // see LaneOptions::commit_delay_ns
  uint64_t retry_at_ns_ = 0;  // to prepare a segment, when there was no room
  size_t pending_drops_ = 0;  // segments whose drop waits for a batch
  FunctionCompletion write_done_;
  FunctionTask submit_task_;
  FunctionTask timer_task_;
  Ref<Timer> timer_;
  FunctionTask rewrite_task_{[this] { write_batch(); }};
  Ref<Timer> rewrite_timer_;

  // Other loops read these. The flags are read for every append, so they have their own cache line.
  std::atomic<uint64_t> waiting_since_ns_{0};
  std::atomic<uint64_t> segment_bytes_{0};
  std::atomic<uint64_t> filled_bytes_{0};  // of that segment, with the next batch
  alignas(64) std::atomic<bool> short_of_space_{false};
  std::atomic<bool> write_refused_{false};  // the batch in progress is retried until there is space
};

}  // namespace grey::raft

#endif  // GREY_CONSENSUS_RAFT_LOG_BATCH_WRITER_H_
