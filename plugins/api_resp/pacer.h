// Limits the time that expensive work takes in each iteration of one event loop.
#ifndef GREY_PLUGINS_API_RESP_PACER_H_
#define GREY_PLUGINS_API_RESP_PACER_H_

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>

#include "grey/loop.h"

namespace grey::resp {

// On its loop. Tasks take turns, and each must keep alive what it uses.
class Pacer : public std::enable_shared_from_this<Pacer> {
 public:
  // An iteration can exceed it by one step.
  static constexpr uint64_t kSliceNs = 10'000'000;

  Pacer(Loop* loop, Clock* clock) : loop_(loop), clock_(clock) {}

  // Calls `step` until it returns false. It starts inside this call if the slice has time left and
  // no other task is running or waiting.
  void repeat(std::function<bool()> step);
  // The same for a task of one step.
  void run(std::function<void()> task);

 private:
  void serve();

  Loop* const loop_;
  Clock* const clock_;
  std::deque<std::function<bool()>> waiting_;
  bool is_busy_ = false;       // serve() is running or posted
  uint64_t iteration_ns_ = 0;  // the loop's time, which identifies an iteration
  uint64_t used_ns_ = 0;       // in that iteration
};

}  // namespace grey::resp

#endif  // GREY_PLUGINS_API_RESP_PACER_H_
