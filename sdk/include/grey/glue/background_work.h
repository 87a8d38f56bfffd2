// Runs blocking functions on the plugin's worker threads, and catches their exceptions.
#ifndef GREY_GLUE_BACKGROUND_WORK_H_
#define GREY_GLUE_BACKGROUND_WORK_H_

#include <cstdint>
#include <exception>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "grey/glue/plugin.h"

namespace grey {

// Calls `function`, and returns the description of its exception, if it throws one.
template <typename Function>
std::optional<std::string> catch_exception(Function&& function) {
  try {
    std::forward<Function>(function)();
    return std::nullopt;
  } catch (const std::exception& exception) {
    return exception.what();
  } catch (...) {
    return "an exception that is not a std::exception";
  }
}

// Use it on loop 0.
class BackgroundWork {
 public:
  using Done = std::function<void(const std::optional<std::string>& exception)>;

  explicit BackgroundWork(Host* host) : host_(host) {}

  // `done` follows on loop 0. False: the plugin's queue is full, and neither function is called.
  [[nodiscard]] bool run(std::function<void()> work, Done done) {
    auto task = [this, work = std::move(work), done = std::move(done)]() mutable {
      auto exception = catch_exception(std::exchange(work, nullptr));
      post(host_->loop(0),
           [this, done = std::exchange(done, nullptr), exception = std::move(exception)]() mutable {
             std::exchange(done, nullptr)(exception);
             if (--running_ == 0 && ended_) std::exchange(ended_, nullptr)->complete(ok_status());
           });
    };
    if (!submit(host_->workers(), std::move(task))) return false;
    ++running_;
    return true;
  }

  // For the plugin's stop(): completes `done` when no work is left.
  void end(Completion* done) {
    if (running_ == 0) return done->complete(ok_status());
    ended_ = done;
  }

 private:
  Host* const host_;
  uint64_t running_ = 0;
  Completion* ended_ = nullptr;
};

}  // namespace grey

#endif  // GREY_GLUE_BACKGROUND_WORK_H_
