// An operator who restores a keyspace to its earlier revisions while its clients use it, with the
// steps of greyctl etcd keyspace restore. Some attempts are abandoned, and then repeated.
#ifndef GREY_TESTS_SIM_KEYSPACE_KEYSPACE_RESTORER_H_
#define GREY_TESTS_SIM_KEYSPACE_KEYSPACE_RESTORER_H_

#include <boost/json/object.hpp>
#include <functional>

#include "keyspace/keyspace_truth.h"

namespace grey::sim {

class KeyspaceRestorer {
 public:
  KeyspaceRestorer(SimCluster* cluster, KeyspaceTruth* truth);

  void start() { pause(); }
  // From now on, it only repeats a restore that is incomplete.
  void stop() { is_stopped_ = true; }

 private:
  using Next = std::function<void(const boost::json::object&)>;

  void pause();
  void begin();
  void clear(int64_t compacted);
  void send_keys(ModelKeys rest);
  void end();
  // A failure abandons the attempt.
  void act(const char* action, boost::json::object fields, const Next& next);

  SimCluster* cluster_;
  testkit::SimRandom random_;
  KeyspaceTruth* truth_;
  // Of the current attempt.
  int64_t source_revision_ = 0;
  int64_t compacted_ = 0;
  ModelKeys keys_;
  bool is_stopped_ = false;
};

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_KEYSPACE_KEYSPACE_RESTORER_H_
