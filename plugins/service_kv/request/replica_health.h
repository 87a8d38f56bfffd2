// Whether the data of one local replica can be trusted. Every failed read of the replica is
// reported here; this class starts the rebuild and describes the condition to the operator.
#ifndef GREY_SERVICE_KV_REPLICA_HEALTH_H_
#define GREY_SERVICE_KV_REPLICA_HEALTH_H_

#include "grey/draft/group_rebuild.h"
#include "request/corruption_marks.h"
#include "shard/data_fault.h"
#include "shard/state_machine.h"

namespace grey::kv {

inline constexpr char kUnreadableMessage[] =
    "the data is corrupt or unreadable and no intact replica is reachable: start the shard's other "
    "nodes, or stop this node and run greyctl repair";

// On the group's loop.
class ReplicaHealth {
 public:
  ReplicaHealth(CorruptionMarks* marks, uint32_t group) : marks_(marks), group_(group) {}

  // The replica was opened. `machine` is borrowed until detach().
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
  // Whether verify found the content different from that of other replicas. This is only reported.
  void set_differs(bool differs) { differs_ = differs; }
  // Rebuilds a readable replica that differs. False: the consensus plugin cannot do that.
  bool replace();

  RebuildState state() const;
  // Whether the entry may be proposed. One that reads corrupt data would block the log, and with
  // it all linearizable reads.
  bool can_apply(ByteView entry) const;
  // Whether the view shows this replica's data, and not data that a snapshot has replaced since.
  bool is_current(const FencedView& view) const;
  // Changes when the replica is closed or rebuilt.
  uint64_t generation() const { return generation_; }
  // Empty if there is none.
  const char* problem() const;

 private:
  enum class Fault { none, unreadable, outvoted };

  void begin_rebuild(Fault fault);

  CorruptionMarks* marks_;
  const uint32_t group_;
  KvMachine* machine_ = nullptr;
  Ref<GroupRebuild> rebuild_;  // null if the consensus plugin lacks the interface
  Fault fault_ = Fault::none;
  uint64_t generation_ = 0;
  bool differs_ = false;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_REPLICA_HEALTH_H_
