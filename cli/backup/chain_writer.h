// Stores the increments of a continuous backup, and acknowledges only stored ones.
#ifndef GREY_CLI_BACKUP_CHAIN_WRITER_H_
#define GREY_CLI_BACKUP_CHAIN_WRITER_H_

#include <algorithm>
#include <atomic>
#include <optional>
#include <string>

#include "backup/backup_source.h"
#include "backup/history.h"
#include "repository/repository.h"

namespace greyctl::backups {

// An idle cluster costs one note in this time.
inline constexpr uint64_t kUnchangedNoteMs = 60'000;
// The text of such a note until the chain has a base.
inline constexpr char kAwaitsBaseNote[] = "awaits_base";

// Not thread-safe. After an exception, the same call may be repeated.
class ChainWriter {
 public:
  ChainWriter(const Repository& repository, BackupSource& source, std::string cluster,
              uint64_t interval_ms);

  // Continues from the last stored increment after `anchor`, unless the chain has ended there.
  void resume(const Anchor& anchor);
  // Starts a new chain, which has no restore points until a base follows.
  void start();
  // Until this call, the records of a new chain say that it has no base yet. That tells an
  // interrupted upload from a lost base. Any thread may call it.
  void base_stored(uint64_t chain) { chain_without_base_.compare_exchange_strong(chain, 0); }
  // Stores the next increment, if there is one. Requires a tip. After `ended` there is none.
  Advance advance();
  // Notes why the chain ends. Requires a tip, and leaves none.
  void end(const std::string& reason);

  // The last stored increment; null without a chain.
  std::optional<Anchor> tip() const;
  // The newest time at which the repository has the cluster's state, given a base.
  uint64_t newest_ms() const { return newest_ms_; }

  // Later records are stamped after this time, so that times rise although clocks differ.
  uint64_t floor_ms() const { return floor_ms_; }
  void raise_floor(uint64_t time_ms) { floor_ms_ = std::max(floor_ms_, time_ms); }

 private:
  struct Tip {
    uint64_t chain = 0;
    Record record;
    std::string point;  // The cluster's id for it.
  };

  bool awaits_base() const { return chain_without_base_ == tip_->chain; }
  void move_to(Tip tip);
  bool load_tip(uint64_t chain, const Record& record);
  std::string name_of(uint64_t chain, const Record& record) const;
  Record put_note(Record::Kind kind, uint64_t time_ms, const std::string& text) const;
  void note_unchanged();
  bool follow_other_agent(std::string& end_reason);

  const Repository& repository_;
  BackupSource& source_;
  const std::string cluster_;
  const uint64_t interval_ms_;
  std::optional<Tip> tip_;
  std::atomic<uint64_t> chain_without_base_ = 0;
  std::optional<Record> unchanged_note_;  // About the tip.
  uint64_t newest_ms_ = 0;
  uint64_t unchanged_ms_ = 0;  // When the tip was last found current; may lack a note.
  uint64_t floor_ms_ = 0;
};

}  // namespace greyctl::backups

#endif  // GREY_CLI_BACKUP_CHAIN_WRITER_H_
