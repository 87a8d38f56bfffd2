// Fills a keyspace with more keys than one log entry may delete, and deletes them with one request.
// Meanwhile it rewrites some, lists all in parts, and cuts off the shard's leader.
#ifndef GREY_TESTS_SIM_KEYSPACE_RANGE_DELETER_H_
#define GREY_TESTS_SIM_KEYSPACE_RANGE_DELETER_H_

#include <map>
#include <string>

#include "change_observer.h"
#include "keyspace/keyspace_call.h"

namespace grey::sim {

// The run fails if a delete takes a key that is outside its range or newer than itself, succeeds
// with a wrong count or with older keys left, or is refused after it has deleted some.
class RangeDeleter {
 public:
  RangeDeleter(SimCluster* cluster, ChangeObserver* observer);

  void start() { fill(0); }
  // Ends its faults and rewrites. It continues until a delete has succeeded.
  void stop() { is_stopped_ = true; }
  // Returns what is wrong or still missing, or "".
  std::string wind_up() const;

 private:
  // What the committed entries of one request have done.
  struct Attempt {
    uint64_t began_at = 0;  // a revision of the shard
    uint64_t steps = 0;
    uint64_t deleted = 0;
    uint64_t older_keys_left = 0;
    bool was_refused = false;
  };

  void fill(uint64_t first);
  void list(const std::string& from, uint64_t listed);
  void rewrite();
  void erase();
  void erased(Attempt* attempt, const KeyspaceResponse& response);
  void applied(uint32_t group, const CommittedEntry& entry, const EntryEffect& effect,
               const ShardReplay& replay);
  void check_remainder(Attempt* attempt, const ShardReplay& replay);
  void isolate_leader(uint32_t group);
  // After a random pause.
  void send(const ModelRequest& request, const KeyspaceResponder& done);

  SimCluster* cluster_;
  testkit::SimRandom random_;
  const std::string name_;
  const std::string root_;
  std::map<std::string, Attempt> attempts_;  // by the end of the range, which is unique
  KvKeyspaceStatus filled_{};
  bool is_stopped_ = false;
  bool is_done_ = false;
};

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_KEYSPACE_RANGE_DELETER_H_
