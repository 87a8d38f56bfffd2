// Finds the area of a shard's history from which a watch reads, creates it if needed, and renews
// it. Watches that open at the same time share their requests.
#ifndef GREY_SERVICE_KV_AREA_DIRECTORY_H_
#define GREY_SERVICE_KV_AREA_DIRECTORY_H_

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "request/router.h"
#include "watch/page_reader.h"
#include "watch/watch_shared.h"

namespace grey::kv {

// A shard's number and an area's prefix.
using AreaKey = std::pair<uint32_t, std::string>;

// The fields after `message` are set only with `ok`.
struct AreaChoice {
  KvCode code = KvCode::ok;  // may be kCompacted
  const char* message = "";
  std::string area = {};
  HistoryPosition position = 0;  // where the watch starts
  uint64_t current_at_ns = 0;    // see ReceivedPage; 0 for a watch that starts in the past
};

// On the router's loop. The arguments outlive it.
class AreaDirectory {
 public:
  using Done = std::function<void(const AreaChoice&)>;

  AreaDirectory(Router* router, WatchPageReader* reader, const WatchShared* shared)
      : router_(router), reader_(reader), shared_(shared) {}

  // Without `since`, the watch starts after every write that has been acknowledged. `done` is
  // called once, later, with kMoved if the shard has been split.
  void find(const AreaKey& key, std::optional<HistoryPosition> since, uint64_t deadline_ns,
            Done done);
  // Call it regularly for each area that is in use. A split shard stands for its descendants.
  // `is_polled`: false if the leader may otherwise see no read of the area.
  void keep(const AreaKey& key, bool is_polled);
  void forget_old_renewals();

 private:
  struct Waiter {
    std::optional<HistoryPosition> since;
    uint64_t deadline_ns;
    Done done;
  };
  using Waiters = std::vector<Waiter>;

  void ask_next(const AreaKey& key);
  void answered(const AreaKey& key, const Waiters& waiters, const ReceivedPage& page);
  void create(const AreaKey& key, Waiters waiters);
  void renew(const AreaKey& key);
  void touch(const AreaKey& key);
  void send_area(const AreaKey& key, uint64_t deadline_ns, InternalCalls::Done done);

  Router* const router_;
  WatchPageReader* const reader_;
  const WatchShared* const shared_;
  // A key is present while a request for it is in flight. Its waiters need a later request.
  std::map<AreaKey, Waiters> queued_;
  std::map<AreaKey, uint64_t> renewed_ns_;
  uint64_t forget_at_ns_ = 0;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_AREA_DIRECTORY_H_
