// A client's connection to one watch on one node.
#ifndef GREY_TESTS_SIM_WATCH_STREAM_H_
#define GREY_TESTS_SIM_WATCH_STREAM_H_

#include <functional>
#include <memory>
#include <string>

#include "sim_daemon.h"
#include "watch_checker.h"

namespace grey::sim {

// As KvWatcher. Each method may destroy the stream.
class WatchListener {
 public:
  virtual void opened() = 0;
  virtual bool events(const WatchBatch& batch) = 0;
  virtual void synced() = 0;
  virtual void ended(KvCode code, const std::string& message) = 0;

 protected:
  ~WatchListener() = default;
};

// Once it is destroyed, or its node has crashed, the listener is not called again.
class WatchStream {
 public:
  // With a token in `since`, it ignores `scope.initial`.
  WatchStream(SimDaemon* daemon, const WatchScope& scope, const std::string& since,
              WatchListener* listener);
  WatchStream(const WatchStream&) = delete;
  WatchStream& operator=(const WatchStream&) = delete;
  ~WatchStream();

  bool has_crashed() const;
  // Calls `function` on the watch's loop, unless the watch has ended by then.
  void visit(std::function<void(KvWatch*)> function);

 private:
  class Watcher;

  std::shared_ptr<Watcher> watcher_;
};

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_WATCH_STREAM_H_
