// Fair turn-taking on hot keys among all loops of all nodes. Turns are advisory: they only make
// conflicts between optimistic transactions rare.
#ifndef GREY_PLUGINS_API_RESP_KEY_TURNS_H_
#define GREY_PLUGINS_API_RESP_KEY_TURNS_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <span>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "context.h"
#include "optimistic/turn_table.h"

namespace grey::resp {

class KeyTurns {
 public:
  // Destroying it, on any thread, releases the turn. The plugin's stop waits for that.
  using Turn = std::shared_ptr<void>;

  explicit KeyTurns(Context* context);
  ~KeyTurns();

  // The same on all nodes.
  static uint64_t hash(std::string_view key);
  // Whether a turn for one of the keys is held or awaited, the caller's own included. Any thread.
  bool contended(std::span<const uint64_t> keys) const;
  // `granted` runs once on `loop`, which is the current one, and never in this call. Others stop
  // respecting the turn after kTurnLeaseNs.
  void acquire(Loop* loop, std::vector<uint64_t> keys, std::function<void(Turn)> granted);

 private:
  struct Waiter;

  // Runs `change(now_ns)` under the lock, and then wakes the waiters whose turn has begun.
  template <typename Change>
  void update(const Change& change);
  void wake(uint64_t id);  // under the lock
  void poll(Waiter* waiter);
  void release(Loop* loop, uint64_t id, const std::shared_ptr<void>& hold);

  Context* const context_;
  mutable std::mutex mutex_;  // guards the rest, except for TurnTable::may_be_claimed()
  TurnTable table_;
  std::unordered_map<uint64_t, std::unique_ptr<Waiter>> waiters_;  // by id
};

}  // namespace grey::resp

#endif  // GREY_PLUGINS_API_RESP_KEY_TURNS_H_
