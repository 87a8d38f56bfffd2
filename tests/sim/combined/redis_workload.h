// Pipelines of plain commands, MULTI blocks and scripts, on keys that other clients watch and lock.
#ifndef GREY_TESTS_SIM_COMBINED_REDIS_WORKLOAD_H_
#define GREY_TESTS_SIM_COMBINED_REDIS_WORKLOAD_H_

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "change_observer.h"
#include "combined/redis_call.h"
#include "combined/redis_checker.h"

namespace grey::sim {

class RedisWorkload {
 public:
  RedisWorkload(SimCluster* cluster, const ChangeObserver* truth);

  // Sends one random pipeline.
  void step();
  bool idle() const { return in_flight_ == 0; }
  // While writes may be lost nothing is recorded, and afterwards only new pipelines are.
  void set_checking(bool checking);
  // See check_redis_history().
  std::string check() const { return check_redis_history(history_, truth_->log()); }

 private:
  struct Pipeline {
    std::vector<RedisCommand> commands;
    // By the index of a command. Each gets the reply, or "" if there is none.
    std::multimap<size_t, std::function<void(const std::string&)>> recorders;
    std::map<std::string, std::string> acknowledged;  // by key, as of the reply being recorded
    bool is_long = false;
  };

  void add_command(Pipeline* pipeline);
  void add_transaction(Pipeline* pipeline);
  void add_read(Pipeline* pipeline, const std::string& key);
  void add_increment(Pipeline* pipeline);
  // The reply to the last command decides the write's outcome.
  void expect_write(Pipeline* pipeline, const std::string& key, const RedisWrite& write);
  std::string next_value() { return "redis" + std::to_string(++values_); }

  SimCluster* cluster_;
  const ChangeObserver* truth_;
  testkit::SimRandom random_;
  RedisHistory history_;
  std::map<std::string, std::string> acknowledged_;  // a recent value of each key
  std::set<std::string> counts_;                     // the replies to increments
  uint64_t values_ = 0;
  uint32_t in_flight_ = 0;
  bool checking_ = true;
  uint32_t generation_ = 0;  // of history_
};

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_COMBINED_REDIS_WORKLOAD_H_
