// The only replica of a group. It is its own quorum: an entry is committed once it is synced.
//
// The methods of Group only record a request and call wake(), so no callback runs inside them.
// step() then starts whatever is due.
#ifndef MY_PLUGIN_REPLICA_H_
#define MY_PLUGIN_REPLICA_H_

#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "disk_watch.h"
#include "grey/consensus.h"
#include "log_file.h"

namespace mine {

class Replica final : public grey::Implements<grey::Group> {
 public:
  // `log` must have every entry after machine->applied().
  Replica(grey::Host* host, grey::Loop* loop, const DiskWatch* disk, grey::StateMachine* machine,
          StoredLog log);

  uint32_t loop_index() noexcept override { return loop_->index(); }
  void propose(const grey::BufferRef* payload, grey::Proposal* proposal) noexcept override;
  void read_index(uint64_t timeout_ns, grey::ReadDone* done) noexcept override;
  void status(grey::GroupStatus* out) noexcept override;
  uint32_t replicas(grey::ReplicaStatus* out, uint32_t capacity) noexcept override;
  void transfer(uint32_t node_number, grey::Completion* done) noexcept override;
  void reconfigure(const grey::ReplicaPlacement* replicas, uint32_t count,
                   grey::Completion* done) noexcept override;
  void stop(grey::Completion* done) noexcept override;
  // These have no effect on a single replica.
  void keep_leadership(uint64_t /*for_ns*/) noexcept override {}
  void set_quorums(uint32_t /*write_quorum*/, uint32_t /*read_quorum*/) noexcept override {}

 private:
  struct Read {
    uint64_t index;
    uint64_t deadline_ns;
    grey::ReadDone* done;
  };

  bool running() const { return !stopping_ && problem_.empty(); }
  bool leads() const { return running() && has_term_; }
  void wake();
  void step();
  void complete_later(grey::Completion* done, grey::Status status);

  void write_next();
  template <typename Work>
  bool on_worker(Work work, void (Replica::*done)(grey::Status));
  void term_begun(grey::Status status);
  void appended(grey::Status status);
  void flush_if_due();
  void truncated(grey::Status status);

  void apply_next();
  void applied(grey::Status status);
  void answer_reads();
  void fail(const char* what, grey::Status status);
  void wind_down();

  grey::Host* host_;
  grey::Loop* loop_;
  const DiskWatch* disk_;
  grey::StateMachine* machine_;
  const uint64_t log_size_;
  grey::FunctionTask wake_task_{[this] { wake(); }};
  grey::Ref<grey::Timer> timer_;
  bool awake_ = false;

  LogFile file_;      // belongs to a worker while `writing_`
  LogHeader header_;  // the loop's copy; its last index is the commit index
  bool writing_ = false;
  uint64_t retry_ns_ = 0;  // no write starts before this time
  bool has_term_ = false;

  // An entry passes through these in order.
  std::vector<Entry> proposed_;
  std::vector<Entry> appending_;
  std::deque<Entry> committed_;
  std::vector<grey::CommittedEntry> applying_;  // the front of `committed_`
  uint64_t backlog_bytes_ = 0;                  // of all of them
  uint64_t applied_index_;
  uint64_t current_at_ns_ = 0;
  uint64_t current_after_apply_ns_ = 0;
  std::vector<Read> reads_;

  uint64_t flush_at_bytes_;
  bool flushing_ = false;
  std::optional<uint64_t> truncate_through_;

  std::string problem_;  // not empty: the replica has failed
  bool stopping_ = false;
  std::vector<grey::Completion*> stops_;
};

}  // namespace mine

#endif  // MY_PLUGIN_REPLICA_H_
