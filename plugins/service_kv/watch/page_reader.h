// Asks shards for the pages of watches, and decodes them.
#ifndef GREY_SERVICE_KV_PAGE_READER_H_
#define GREY_SERVICE_KV_PAGE_READER_H_

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "request/internal_calls.h"
#include "request/watch_message.h"

namespace grey::kv {

// A change set that owns its bytes.
struct ReceivedSet : ChangeSet {
  HistoryPosition position = 0;
  Buffer bytes;

  uint64_t footprint() const {
    return sizeof(*this) + bytes.size() + events.size() * sizeof(KvEvent);
  }
};

// The fields after `message` are set only with `ok`.
struct ReceivedPage {
  KvCode code = KvCode::ok;  // may be kCompacted
  const char* message = "";
  WatchPage head = {};  // without its sets
  std::vector<ReceivedSet> sets = {};
  uint64_t current_at_ns = 0;  // everything committed by then is at or before `head.through`
};

struct JointPage {
  ReceivedPage rest;                                          // for each part without news
  std::map<uint64_t, std::optional<ReceivedPage>> news = {};  // by part; nothing: it must ask alone
};

// On one loop.
class WatchPageReader {
 public:
  using Done = std::function<void(ReceivedPage)>;

  explicit WatchPageReader(InternalCalls* calls) : calls_(calls) {}

  // `done` is called once, later.
  void read(OperationKind kind, uint32_t shard, const WatchRead& read, uint64_t deadline_ns,
            Done done);
  // Likewise, for a joint poll.
  void read_parts(uint32_t shard, const WatchRead& read, uint64_t deadline_ns,
                  std::function<void(JointPage)> done);
  // For a page that another loop has read, because KvEvent::serial is unique only within a loop.
  void assign_serials(ReceivedPage* page);

  // Limits the pages in memory when many watches read at once. `start` is called when it is the
  // caller's turn, possibly inside the call. If it returns true, end_turn() must follow.
  void take_turn(uint32_t shard, std::function<bool()> start);
  void end_turn(uint32_t shard);

 private:
  // By shard, so that an unavailable one delays no other.
  struct Turns {
    uint32_t running = 0;
    std::deque<std::function<bool()>> waiting;
  };

  void start_turns(uint32_t shard);
  ReceivedPage decode(ByteView encoded);

  InternalCalls* const calls_;
  std::map<uint32_t, Turns> turns_;
  uint64_t last_serial_ = 0;  // see KvEvent::serial
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_PAGE_READER_H_
