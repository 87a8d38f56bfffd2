#include "combined/redis_checker.h"

#include <map>
#include <set>
#include <string_view>

namespace grey::sim {
namespace {

// The positions in the change log at which each value was put.
using PutPositions = std::multimap<std::string_view, size_t>;

bool is_put_before(const PutPositions& puts, const std::string& first, const std::string& second) {
  return puts.contains(first) && puts.contains(second) &&
         puts.find(first)->second < puts.find(second)->second;
}

std::string check_redis_write(const RedisWrite& write, const PutPositions& puts,
                              const ChangeLog& log) {
  const auto put = puts.find(write.value);
  if (put == puts.end()) {
    if (!write.watched) return "";
    if (write.outcome == RedisWrite::Outcome::acknowledged) return "is hidden from watchers";
    return puts.contains(write.partner) ? "is missing from its transaction" : "";
  }
  if (puts.count(write.value) > 1) return "was applied twice";
  if (write.outcome == RedisWrite::Outcome::refused) return "was refused and applied";
  if (!write.may_lock && !log.changes()[put->second].txn.empty()) {
    return "of a short pipeline took part in a cross-shard transaction";
  }
  return is_put_before(puts, write.value, write.after) ? "overtook " + write.after : "";
}

}  // namespace

std::string check_redis_history(const RedisHistory& history, const ChangeLog& log) {
  PutPositions puts;
  for (size_t position = 0; position < log.changes().size(); ++position) {
    const WatchEvent& event = log.changes()[position].event;
    if (event.type == KvEventType::put && !event.value.empty()) puts.emplace(event.value, position);
  }
  std::set<std::string_view> refused;
  for (const RedisWrite& write : history.writes) {
    if (write.outcome == RedisWrite::Outcome::refused) refused.insert(write.value);
    const std::string violation = check_redis_write(write, puts, log);
    if (!violation.empty()) return "the Redis write " + write.value + " " + violation;
  }
  for (const RedisRead& read : history.reads) {
    if (refused.contains(read.value)) return "GET returned the refused write " + read.value;
    if (!is_put_before(puts, read.value, read.after)) continue;
    return "not linearizable: GET returned " + read.value + " after " + read.after;
  }
  return "";
}

}  // namespace grey::sim
