// Writes entries of a lane's groups again at the end of its log, so that they pin no old segment:
// piece by piece, with an end that makes them count.
#ifndef GREY_CONSENSUS_RAFT_LOG_ENTRY_CARRIER_H_
#define GREY_CONSENSUS_RAFT_LOG_ENTRY_CARRIER_H_

#include <deque>

#include "log/batch_writer.h"
#include "log/entry_reader.h"

namespace grey::raft {

class EntryCarrier {
 public:
  EntryCarrier(LaneContext* lane, BatchWriter* writer, EntryReader* reader)
      : lane_(lane), writer_(writer), reader_(reader) {}

  // Given up when the group's log changes meanwhile, or when there is no room.
  void begin(LaneGroup* group);
  // The same from the group's boundary on, but it follows a few appends, as a quiet group has them.
  void begin_following(LaneGroup* group);
  // Adds to the batch that is about to be closed what has been read, as far as there is room.
  void add_to_batch();
  bool waits() const { return !pieces_.empty(); }
  // Gives up everything that is not in a batch yet.
  void stop();
  // How many groups have been carried to the end.
  uint64_t finished() const { return finished_; }

 private:
  struct Progress {
    LaneGroup* group;
    LogIndex next;     // the first entry that is not carried yet
    LogIndex last;     // of the log
    uint64_t changes;  // of the group when it began
    uint32_t rounds;   // in which `last` may still follow the log
  };
  // Read, and not written yet.
  struct Piece {
    Progress after;  // it
    EntryRun run;
    ByteWriter records;
  };

  void start(const Progress& progress);
  bool goes_on(const Progress& progress) const;
  void give_up(LaneGroup* group);
  void read(const Progress& progress);
  void take(const Progress& progress, const std::vector<Entry>& entries);
  void put(Piece* piece);

  LaneContext* lane_;
  BatchWriter* writer_;
  EntryReader* reader_;
  std::deque<Piece> pieces_;
  uint64_t finished_ = 0;
};

}  // namespace grey::raft

#endif  // GREY_CONSENSUS_RAFT_LOG_ENTRY_CARRIER_H_
