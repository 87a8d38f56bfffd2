// Checks that a change feed, which runs as an extension on every node, misses no write.
#ifndef GREY_TESTS_SIM_COMBINED_FEED_CHECKER_H_
#define GREY_TESTS_SIM_COMBINED_FEED_CHECKER_H_

#include <cstdint>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "grey/glue/change_feed.h"
#include "shard_replay.h"

namespace grey::sim {

inline constexpr char kFeedPrefix[] = "a/";

// A write may be skipped only if the feed sends all keys again after it.
class FeedChecker {
 public:
  void on_update(const KeyUpdate& update);
  void on_delivery(const std::vector<KeyChange>& changes);
  // While a recovery may lose writes.
  void set_checking(bool is_checking);

  // Returns what the feed still owes, or "". The feeds then stop, so that their lease ends.
  std::string wind_up();
  bool is_finished() const { return is_finished_; }

 private:
  using Write = std::pair<std::string, uint64_t>;  // the key and its revision

  std::set<Write> owed_;
  std::set<Write> delivered_;
  bool is_listing_ = true;
  bool is_checking_ = true;
  bool is_finished_ = false;
};

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_COMBINED_FEED_CHECKER_H_
