// A sleep that a stop request ends.
#ifndef GREY_CLI_REPOSITORY_PAUSE_H_
#define GREY_CLI_REPOSITORY_PAUSE_H_

#include <chrono>
#include <condition_variable>
#include <mutex>
#include <stop_token>

#include "api.h"

namespace greyctl::backups {

// Throws Cancelled after a stop request.
inline void pause_for(std::chrono::milliseconds duration, const std::stop_token& stop) {
  std::mutex mutex;
  std::unique_lock lock(mutex);
  std::condition_variable_any().wait_for(lock, stop, duration, [] { return false; });
  if (stop.stop_requested()) throw Cancelled();
}

}  // namespace greyctl::backups

#endif  // GREY_CLI_REPOSITORY_PAUSE_H_
