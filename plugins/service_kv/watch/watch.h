// One client's watch. For each shard it either follows the loop's feed, or is behind and reads the
// shard's history itself. It holds no events while its watcher is not taking any.
//
// The initial listing needs no long-lived view. Each page is read at a known position, and the
// changes up to there to keys that are already listed are delivered first.
#ifndef GREY_SERVICE_KV_WATCH_H_
#define GREY_SERVICE_KV_WATCH_H_

#include <algorithm>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "grey/common/client_identity.h"
#include "watch/watch_hub.h"

namespace grey::kv {

// Returns why the client may no longer watch, if it may not. It is called often.
using WatchGuard = std::function<std::optional<Denial>()>;

// On its loop. The methods without a comment are those of KvWatch.
class Watch : public std::enable_shared_from_this<Watch> {
 public:
  // The deadline is not 0.
  Watch(const KvWatchRequest& request, KvWatcher* watcher);

  const KeyFilter& filter() const { return filter_; }
  // Call it once, not inside KvWatches::open(). It does nothing after close().
  void start(WatchHub* hub, WatchGuard guard);
  // Reports the end to the watcher, unless it has ended or is closed.
  void end(KvCode code, const char* message = "");
  // Ends it without telling the watcher.
  void close();

  void resume();
  ByteView token();
  uint64_t behind_ms() const;

  // For the hub. Returns true if it follows the feed and was not marked yet; offer_from() is due.
  bool mark_matched(const Feed& feed);
  void offer_from(const Feed& feed, SetRun run);
  // Stops following the feed, if it does.
  void fall_behind(const Feed& feed);
  // The feed has delivered all changes of a shard that was split. A follower moves to the children.
  void pass_seal(const Feed& feed);
  // Checks the permission and the deadline, and repeats what has failed.
  void tick();

 private:
  enum class Phase : uint8_t { opening, listing, streaming };

  struct Cursor {
    uint32_t shard = 0;  // live, or split since
    std::shared_ptr<Feed> feed = nullptr;
    // Everything up to here was accepted. For a follower, the feed's position counts if it is
    // later.
    HistoryPosition position = 0;
    uint64_t current_at_ns = 0;
    bool caught_up = false;  // its last read has reached the end of the history
    bool follows = false;

    HistoryPosition reached() const {
      return follows ? std::max(position, feed->position()) : position;
    }
  };

  // A shard that needs a read of its own.
  struct Lag {
    uint32_t shard;
    std::optional<std::string> listed;  // while it is listed: the last key so far, or empty
  };

  // watch_open.cc
  void open();
  void open_later();
  Denial choose_shards(const Topology& topology);
  Denial resume_shards(const Topology& topology);
  uint64_t count_against_limit();
  void shard_opened(uint32_t shard, const AreaChoice& choice);

  // watch_catch_up.cc
  void catch_up();
  uint64_t max_reads() const;
  bool try_to_follow(uint32_t shard);
  void read(OperationKind kind, const Lag& lag, HistoryPosition until,
            std::function<void(ReceivedPage)> next);
  void read_changes(const Lag& lag);
  void read_listing(const Lag& lag);
  void offer_listing(const Lag& lag, const std::shared_ptr<ReceivedPage>& listing);
  bool offer_changes(const Lag& lag, const ReceivedPage& page);
  void step_ended(const Lag& next);

  // watch_split.cc
  void fork_at_seals();
  void fork(const Lag& lag);
  void read_to_seal(const Lag& lag);
  bool has_ended(uint32_t shard) const;
  HistoryPosition seal_of(uint32_t shard) const;
  uint32_t heir_of(uint32_t shard) const;

  // watch.cc
  bool offer_sets(uint32_t shard, SetRun sets, const std::optional<std::string>& up_to_key = {});
  bool offer_run(uint32_t shard, SetRun run, const std::optional<std::string>& up_to_key);
  bool offer(std::span<const KvEvent> events, const ChangeOrigin& origin, bool listed);
  std::string make_token() const;
  bool is_permitted();
  Cursor* find_cursor(uint32_t shard);
  Cursor& cursor_of(uint32_t shard) { return *find_cursor(shard); }
  Cursor* followed_cursor(const Feed& feed);

  const KeyFilter filter_;
  const uint32_t flags_;
  const uint64_t deadline_ns_;
  std::string since_;
  KvWatcher* watcher_;       // null once it has ended
  WatchHub* hub_ = nullptr;  // from start() until it has ended
  WatchPageReader* reader_ =
      nullptr;  // the hub's; a step also ends its turn after the watch has ended
  WatchGuard guard_;
  uint64_t id_ = 0;
  uint64_t counted_ = 0;  // against max_watches

  Phase phase_ = Phase::opening;
  uint64_t cluster_ = 0;
  std::optional<uint32_t> slot_;  // of all its keys, if they share one
  uint32_t open_attempt_ = 0;     // replies to earlier ones are ignored
  // By shard number. Each of the watch's slots belongs to one.
  std::vector<Cursor> cursors_;
  std::optional<uint64_t> split_epoch_;  // the cluster's, once a cursor is in the child of a split
  uint32_t unfinished_ = 0;              // shards that are still opening, or being listed
  std::vector<Lag> lagging_;             // without those whose reads are in flight
  uint32_t reading_ = 0;
  uint64_t page_bytes_ = 64 << 10;  // an estimate for the next page of the listing
  uint64_t largest_page_bytes_ = 0;
  bool paused_ = false;
  bool failed_ = false;  // a read has failed since the last tick
  bool matched_ = false;
  std::string token_;
};

// Releasing the result closes the watch.
KvWatch* make_watch_handle(std::shared_ptr<Watch> watch);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_WATCH_H_
