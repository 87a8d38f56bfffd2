// Compares what Redis clients saw with the changes that the shards have applied.
#ifndef GREY_TESTS_SIM_COMBINED_REDIS_CHECKER_H_
#define GREY_TESTS_SIM_COMBINED_REDIS_CHECKER_H_

#include <string>
#include <vector>

#include "change_log.h"

namespace grey::sim {

// Every write has a value of its own.
struct RedisWrite {
  enum class Outcome { unknown, acknowledged, refused };

  std::string value;
  Outcome outcome = Outcome::unknown;
  // Its key was watched from request to reply. Otherwise a later write may absorb it.
  bool watched = false;
  bool may_lock = false;     // it may be part of a cross-shard transaction
  std::string after = {};    // a value of its key that was acknowledged before it ran
  std::string partner = {};  // a value that is written atomically with it
};

struct RedisRead {
  std::string value;
  std::string after;  // as for a write
};

struct RedisHistory {
  std::vector<RedisWrite> writes;
  std::vector<RedisRead> reads;
};

// Call it once all transactions are resolved. Returns the first violation, or "".
std::string check_redis_history(const RedisHistory& history, const ChangeLog& log);

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_COMBINED_REDIS_CHECKER_H_
