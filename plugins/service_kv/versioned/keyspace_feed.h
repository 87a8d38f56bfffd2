// Delivers one keyspace's events to the watches of one loop.
//
// The *live* group polls the leader for all events. The watches behind it share one read of the
// history at a time, and a page serves every group within its revisions. No page outlives its
// delivery: a watch that refuses events leaves its group, and is a lagging one when it resumes.
#ifndef GREY_SERVICE_KV_VERSIONED_KEYSPACE_FEED_H_
#define GREY_SERVICE_KV_VERSIONED_KEYSPACE_FEED_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "versioned/event_page.h"
#include "versioned/interval_index.h"
#include "versioned/keyspace_call.h"
#include "versioned/resume_pace.h"
#include "versioned/watch_groups.h"

namespace grey::kv {

class KeyspaceWatch;

// On the router's loop. Its watches and its jobs keep it alive.
class KeyspaceFeed : public std::enable_shared_from_this<KeyspaceFeed> {
 public:
  KeyspaceFeed(Router* router, std::string root, uint64_t keyspace_id);

  uint64_t keyspace_id() const { return keyspace_id_; }
  // The newest that the leader has reported.
  const KvKeyspaceStatus& status() const { return status_; }
  uint64_t heard_ns() const { return heard_ns_; }
  // With the result of a linearizable read.
  void confirm(const KvKeyspaceStatus& status);
  // Whether a watch from this revision may be opened with status() instead of such a read.
  bool can_open(int64_t start) const;

  // None of these calls a watch. A watch is paused after add() until resume().
  void add(KeyspaceWatch* watch);
  void remove(KeyspaceWatch* watch);
  void pause(Follower* follower);
  void resume(Follower* follower, bool is_new = false);
  // For a paused watch whose next revision is compacted. It resumes if it has missed nothing, and
  // otherwise ends, possibly inside this call.
  void check_overtaken(KeyspaceWatch* watch, const KvKeyspaceStatus& status);
  bool is_overtaken(const Follower& follower) const { return overtaken_.contains(follower.number); }
  bool is_live(const Follower& follower) const { return follower.group == &live_; }

 private:
  using Watches = std::vector<std::shared_ptr<KeyspaceWatch>>;
  struct Read {
    int64_t after = 0;
    bool with_previous = false;
    std::optional<KeyInterval> keys = {};  // nothing: all
    uint64_t started_ns = 0;
  };

  uint64_t now_ns() const { return router_->own_loop()->now_ns(); }
  Async<const KeyspaceReply*> send(const Read& read, bool is_poll);
  void note_reply(const KeyspaceReply& reply);
  Async<> poll();
  void start_reading_history();
  Async<> read_history();
  // False if the read has achieved nothing.
  bool serve_lagging(const Read& read, const KeyspaceReply& reply);
  Async<> release_when_due();
  Async<> serve_overtaken();
  Async<> skip_unchanged_history(uint64_t number);
  void continue_overtaken(KeyspaceWatch* watch, const EventPage& page);

  void deliver(std::span<WatchGroup* const> groups, const Read& read, const EventPage& page);
  void note_status(const KvKeyspaceStatus& status);
  void check_permissions();
  // A watcher's callback may end any watch.
  Watches members_of(const WatchGroup& group) const;

  Router* const router_;
  const std::string root_;
  const uint64_t keyspace_id_;
  KvKeyspaceStatus status_{};
  uint64_t heard_ns_;
  uint64_t checked_ns_;  // the permissions
  ResumePace pace_;

  std::map<uint64_t, KeyspaceWatch*> watches_;  // by number
  IntervalIndex index_;                         // of them all
  WatchGroup live_;
  int64_t live_from_ = 0;  // the live group's position after the page that it is being offered
  LaggingGroups lagging_;
  std::set<uint64_t> overtaken_;  // by number; in no group
  std::set<uint64_t> unchecked_;  // those of them for which no read has begun
  uint32_t running_checks_ = 0;
  bool is_polling_ = false;
  bool is_reading_ = false;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_VERSIONED_KEYSPACE_FEED_H_
