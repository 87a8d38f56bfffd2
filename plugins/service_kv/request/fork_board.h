// Orders a node's forks and the opening of their children, which live on other event loops.
#ifndef GREY_SERVICE_KV_REQUEST_FORK_BOARD_H_
#define GREY_SERVICE_KV_REQUEST_FORK_BOARD_H_

#include <cstdint>
#include <map>
#include <mutex>

namespace grey::kv {

// A split is named by its first child. It forks at most once in a process. Any thread.
class ForkBoard {
 public:
  // False if the fork has started before, or a child has been opened without it.
  bool try_start(uint32_t children) {
    const std::lock_guard lock(mutex_);
    return states_.try_emplace(children, State::running).second;
  }
  void end(uint32_t children) {
    const std::lock_guard lock(mutex_);
    states_[children] = State::ended;
  }
  // Asks the running forks to give up.
  void interrupt_all() {
    const std::lock_guard lock(mutex_);
    for (auto& [children, state] : states_) {
      if (state == State::running) state = State::interrupted;
    }
  }
  bool is_running(uint32_t children) const {
    const std::lock_guard lock(mutex_);
    const auto found = states_.find(children);
    return found != states_.end() && found->second == State::running;
  }

  // Whether the children's partitions are free. If `expects_fork`, they wait for a fork that has
  // not started yet. Otherwise, none starts any more.
  bool release_children(uint32_t children, bool expects_fork) {
    const std::lock_guard lock(mutex_);
    if (!expects_fork) states_.try_emplace(children, State::ended);
    const auto found = states_.find(children);
    return found != states_.end() && found->second == State::ended;
  }

 private:
  enum class State : uint8_t { running, interrupted, ended };

  mutable std::mutex mutex_;
  std::map<uint32_t, State> states_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_REQUEST_FORK_BOARD_H_
