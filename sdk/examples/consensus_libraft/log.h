// A replica's term, vote and entries. A change takes effect in memory at once, and a worker then
// writes it. Each change raises version(), and is durable when synced_version() has reached that.
#ifndef GREY_LIBRAFT_LOG_H_
#define GREY_LIBRAFT_LOG_H_

#include <optional>

#include "context.h"
#include "log_file.h"

namespace libraft {

class Log {
 public:
  Log(Context* context, StoredLog stored);

  const LogState& state() const { return state_; }
  const Position& base() const { return state_.base; }
  const Position& last() const { return entries_.empty() ? base() : entries_.back().at; }
  const std::deque<Entry>& entries() const { return entries_; }
  const Entry& entry(uint64_t index) const { return entries_.at(index - base().index - 1); }
  Position position(uint64_t index) const {
    return index == base().index ? base() : entry(index).at;
  }
  bool has(uint64_t index, uint64_t term) const {
    return index >= base().index && index <= last().index && position(index).term == term;
  }
  uint64_t bytes() const { return bytes_; }

  void set_members(Members members);
  void set_vote(uint64_t term, uint32_t vote);
  void append(uint64_t term, uint64_t timestamp_ms, grey::Buffer payload);
  // An append must follow before the next write().
  void truncate_from(uint64_t index);
  // Drops the entries up to a committed position, or all of them if the log does not have it.
  void compact(const Position& through);

  // Starts a write if one is due.
  void write();
  bool busy() const { return writing_; }
  bool disk_full() const { return disk_full_; }
  uint64_t version() const { return version_; }
  uint64_t synced_version() const { return synced_version_; }
  uint64_t synced_index() const { return synced_index_; }

 private:
  struct Batch {
    LogState state;
    std::vector<Entry> entries;
    bool rewrite;
    uint64_t version;
  };

  void written(Status status);

  Context* context_;
  LogState state_;
  std::deque<Entry> entries_;
  uint64_t bytes_ = 0;

  // These two belong to a worker while `writing_`.
  LogFile file_;
  std::optional<Batch> batch_;
  bool writing_ = false;
  bool rewrite_ = false;
  bool disk_full_ = false;
  uint64_t retry_ns_ = 0;
  // What was loaded counts as unsynced, because a killed process may have written it.
  uint64_t version_ = 1;
  uint64_t synced_version_ = 0;
  uint64_t synced_index_ = 0;
  uint64_t batched_index_;  // the entries up to here are in the file or in `batch_`
};

}  // namespace libraft

#endif  // GREY_LIBRAFT_LOG_H_
