// Follows a range of a keyspace from node to node, and checks every event and progress report.
#ifndef GREY_TESTS_SIM_KEYSPACE_KEYSPACE_WATCHER_H_
#define GREY_TESTS_SIM_KEYSPACE_KEYSPACE_WATCHER_H_

#include <memory>
#include <string>

#include "keyspace/keyspace_truth.h"

namespace grey::sim {

class KeyspaceWatcher {
 public:
  KeyspaceWatcher(SimCluster* cluster, const KeyspaceTruth* truth, ModelOperation range);

  // It then keeps resuming from earlier revisions, most of which are compacted.
  void rewind_often() { rewinds_often_ = true; }
  // Takes a step every few hundred milliseconds, until finish().
  void start();
  // From now on, it neither pauses nor leaves a node that serves it.
  void settle_down() { is_settling_ = true; }
  bool is_current() const { return next_ > truth_->latest(); }
  void finish();

 private:
  class Stream;

  void step();
  void connect();
  void disconnect();
  // Checks that `events` are all up to the revision `last`.
  void advance(int64_t last, ModelEvents events);
  void ended(KvCode code, const KvKeyspaceStatus& status);

  SimCluster* cluster_;
  testkit::SimRandom random_;
  const KeyspaceTruth* truth_;
  const ModelOperation range_;
  std::shared_ptr<Stream> stream_;
  int64_t next_ = 0;  // the first revision that it lacks
  bool rewinds_often_ = false;
  bool is_settling_ = false;
  bool is_finished_ = false;
};

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_KEYSPACE_KEYSPACE_WATCHER_H_
