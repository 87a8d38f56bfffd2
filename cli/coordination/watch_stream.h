// A watch that outlasts its connections.
#ifndef GREY_CLI_COORDINATION_WATCH_STREAM_H_
#define GREY_CLI_COORDINATION_WATCH_STREAM_H_

#include <functional>
#include <string>

#include "api.h"
#include "coordination/watch_line.h"

namespace greyctl {

struct WatchRequest {
  std::string key;
  bool is_prefix = false;
  std::string since = {};
  // List the keys first, and again after Compacted. A repeated listing is delivered as the
  // differences from what was delivered before.
  bool initial = false;
};

struct WatchConsumer {
  // Gets each event once, and the progress marks. Returns false to end the watch. It may block: the
  // watch resumes from the last line if the node closes the connection meanwhile.
  std::function<bool(const WatchLine&)> on_line;
  // Gets a message for each reconnection. Optional.
  std::function<void(const std::string&)> on_warning = {};
};

// Follows the watch over all endpoints until the consumer ends it. Throws Failure if it cannot be
// opened or continued, and Compacted unless the request is `initial`.
void follow_watch(Api& api, const WatchRequest& request, const WatchConsumer& consumer);

// Follows the watch over one connection. Returns true if the consumer ended it, and false if it
// broke or cannot be opened for now. Throws as follow_watch() for other failures.
bool try_watch(Api& api, const WatchRequest& request, const WatchConsumer& consumer);

}  // namespace greyctl

#endif  // GREY_CLI_COORDINATION_WATCH_STREAM_H_
