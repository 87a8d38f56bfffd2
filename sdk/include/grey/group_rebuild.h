// Online replacement of a replica's corrupt state. A Group that supports it returns this interface
// from query(). All calls are made on the group's loop.
//
// The log of such a replica is intact, so the replica still votes and acknowledges entries. It
// sends no snapshots, transfers leadership to an intact replica, and installs a snapshot from that
// leader. Its old state stays in place until the install commits.
#ifndef GREY_GROUP_REBUILD_H_
#define GREY_GROUP_REBUILD_H_

#include "grey/object.h"

namespace grey {

enum class RebuildState : uint32_t {
  intact = 0,
  rebuilding = 1,  // an intact replica is reachable; GroupStatus::installed is 0
  no_source = 2,   // no intact replica is reachable, so this one may lead and be read
  stalled = 3,     // as no_source, and a committed entry cannot be applied
};

class GroupRebuild : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.group.rebuild/1";

  // Declares the state corrupt until a snapshot is installed. May be called inside
  // StateMachine::apply(). From then on a failed apply() suspends applying instead of failing the
  // replica, and applying later resumes after StateMachine::applied().
  virtual void mark_corrupt() noexcept = 0;
  // Withdraws the mark after a transient error. Ignored while a snapshot is being received.
  virtual void mark_intact() noexcept = 0;
  // The service reads it again at every StateMachine::group_changed().
  virtual RebuildState state() noexcept = 0;

 protected:
  ~GroupRebuild() = default;
};

}  // namespace grey

#endif  // GREY_GROUP_REBUILD_H_
