// Whether the data of one local replica can be trusted. Every failed read of the replica is
// reported here; this class starts the rebuild and describes the condition to the operator.
#ifndef GREY_SERVICE_KV_REPLICA_HEALTH_H_
#define GREY_SERVICE_KV_REPLICA_HEALTH_H_

#include "grey/group_rebuild.h"
#include "request/corruption_marks.h"
#include "request/route_host.h"
#include "shard/data_fault.h"
#include "shard/state_machine.h"

namespace grey::kv {

inline constexpr char kUnreadableMessage[] =
    "the data is corrupt or unreadable and no intact replica is reachable: start the shard's other "
    "nodes, or stop this node and run greyctl repair";

// On the group's loop.
class ReplicaHealth {
 public:
  ReplicaHealth(RouteHost* host, uint32_t group)
      : host_(host), marks_(host->corruption_marks()), group_(group) {}

  // The replica was opened. Both arguments are borrowed until detach().
  void attach(Group* group, KvMachine* machine);
  void detach();
  // The replica was removed from this node.
  void forget();
  // Notices a finished rebuild. Call it whenever the group has changed.
  void update();

  // Takes the result of an engine call; anything but a data fault is ignored.
  void report(Status status);
  // A complete check has passed, so the reported error was transient.
  void passed_check();
  // What verify found when it compared the replica with the others.
  void found_different(bool from_majority);
  void found_equal();
  // Rebuilds a readable replica that differs. False: the consensus plugin cannot do that.
  bool replace();

  // Call it every second while the replica is outvoted.
  void yield_leadership();
  // An outvoted replica is a source only if no other can lead, so that its data does not spread.
  bool may_send_snapshot() const;

  // Whether a snapshot may replace the data now. A replica that is corrupt or differs may have keys
  // that the others lack, so the first call starts saving a copy.
  bool prepare_install();
  // False: the copy will be tried again. Any other failure must not hold up the rebuild.
  bool copy_ended(Status status);
  void installed();

  RebuildState state() const;
  // Whether verify found that the replica differs from a majority.
  bool outvoted() const { return marked(ReplicaMark::outvoted); }
  // Whether the entry may be proposed. One that reads corrupt data would block the log, and with
  // it all linearizable reads.
  bool can_apply(ByteView entry) const;
  // Whether the view shows this replica's data, and not data that a snapshot has replaced since.
  bool is_current(const FencedView& view) const { return view.generation == generation_; }
  // Changes when the replica is closed or replaced by a snapshot.
  uint64_t generation() const { return generation_; }
  // Empty if there is none.
  const char* problem() const;

 private:
  enum class Fault { none, unreadable, outvoted };
  enum class Copy { none, running, ended };

  void begin_rebuild(Fault fault);
  bool cancel_rebuild();
  void clear_difference();
  void reset_copy();
  bool marked(ReplicaMark mark) const { return marks_->contains(group_, mark); }

  RouteHost* host_;
  CorruptionMarks* marks_;
  const uint32_t group_;
  Group* replica_ = nullptr;
  KvMachine* machine_ = nullptr;
  Ref<GroupRebuild> rebuild_;  // null if the consensus plugin lacks the interface
  Fault fault_ = Fault::none;
  uint64_t generation_ = 0;
  Copy copy_ = Copy::none;
  uint64_t copy_retry_until_ns_ = 0;
  uint32_t seconds_leading_ = 0;  // while outvoted
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_REPLICA_HEALTH_H_
