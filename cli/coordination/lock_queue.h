// The keys of a lock or an election, and their order.
#ifndef GREY_CLI_COORDINATION_LOCK_QUEUE_H_
#define GREY_CLI_COORDINATION_LOCK_QUEUE_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "api.h"
#include "failure.h"

namespace greyctl {

// One contender's key. Its revision is its place in the queue and its fencing token.
struct Ticket {
  std::string key;
  uint64_t revision = 0;
  std::string value;

  bool operator==(const Ticket&) const = default;
};

// Throws Failure(kFailed) if `revision` is not a decimal number.
Ticket make_ticket(std::string key, const std::string& revision, std::string value);

// The order of the queue.
bool comes_before(const Ticket& a, const Ticket& b);

// "lock/{NAME}/". Throws Failure(kUsage) for a name that is empty or has a brace or a slash.
std::string lock_prefix(const std::string& name);

// The key prefix of all locks whose names start with `start`. Throws Failure(kUsage) if none can.
std::string lock_family_prefix(const std::string& start);

// Adds to a 403 that the lock with `prefix` needs the `permissions`, such as "read".
Failure lock_denial(const Failure& denial, const std::string& prefix, const char* permissions);

// One attempt to list the queue, holder first. Throws as Api::call().
std::vector<Ticket> read_lock_queue(Api& api, const std::string& prefix);

struct QueuePlace {
  Ticket own;
  std::optional<Ticket> predecessor;  // Null for the holder.
};

// Null if `key` is not in the queue, which must be in order.
std::optional<QueuePlace> place_in_queue(const std::vector<Ticket>& queue, const std::string& key);

}  // namespace greyctl

#endif  // GREY_CLI_COORDINATION_LOCK_QUEUE_H_
