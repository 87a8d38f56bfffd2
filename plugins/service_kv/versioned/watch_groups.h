// Watches that have reached the same revision form a group, which one read serves and advances.
#ifndef GREY_SERVICE_KV_VERSIONED_WATCH_GROUPS_H_
#define GREY_SERVICE_KV_VERSIONED_WATCH_GROUPS_H_

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <vector>

namespace grey::kv {

struct WatchGroup;

// A watch's place in the history.
struct Follower {
  // It needs no event up to here.
  int64_t position() const;

  uint64_t number = 0;  // unique on its loop
  bool wants_previous = false;
  int64_t after = 0;            // the position, unless its group is further
  WatchGroup* group = nullptr;  // null while it is paused
};

// It borrows its members.
struct WatchGroup {
  // The follower has no group, and has reached the position.
  void add(Follower* follower);
  void remove(Follower* follower);
  // Takes all members of a group that has reached the position.
  void absorb(WatchGroup* other);

  int64_t position = 0;
  std::map<uint64_t, Follower*> members = {};  // by number
  uint64_t previous_wanted = 0;                // by so many members
  bool is_served = false;                      // a page is being offered to it
  bool is_held = false;                        // it causes no read, but shares those of others
  uint64_t turn = 0;                           // the lowest has waited longest
};

// The groups that are behind the keyspace's newest revision.
class LaggingGroups {
 public:
  using Groups = std::vector<std::unique_ptr<WatchGroup>>;

  size_t size() const { return groups_.size(); }
  // To the group at its position, which is held only if all its members are.
  void add(Follower* follower, bool is_held);
  // It may also be in a group that has been taken.
  void remove(Follower* follower);
  void release();

  // The group to read for, or null. Mostly the rearmost, so that it catches up with the others and
  // joins them, but none starves.
  const WatchGroup* next();
  // Removes the groups from the position `from` to before `end`.
  Groups take(int64_t from, int64_t end);
  // Joins groups that have all reached the position.
  void put_back(Groups groups, int64_t position);

 private:
  std::map<int64_t, std::unique_ptr<WatchGroup>> groups_;  // by position; none is empty
  uint64_t turns_ = 0;
  uint64_t reads_ = 0;
};

inline int64_t Follower::position() const {
  return group ? std::max(after, group->position) : after;
}

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_VERSIONED_WATCH_GROUPS_H_
