// Server-sent events. An EventSource closes permanently on any status but 200, and reconnects when
// a stream ends. It therefore gets a retryable error as a stream with that one event.
#ifndef GREY_PLUGINS_API_HTTP_EVENT_SOURCE_H_
#define GREY_PLUGINS_API_HTTP_EVENT_SOURCE_H_

#include <optional>
#include <string>

#include "request.h"
#include "response.h"

namespace grey::http {

inline constexpr char kEventStreamType[] = "text/event-stream";

// The type must be listed by name, and not with q=0.
bool accepts_event_stream(const Request& request);

struct EventSourceClient {
  // Empty unless the request is a watch that accepts an event stream.
  static std::optional<EventSourceClient> of(const Request& request);

  // Turns a 429 or 503 into a stream, and leaves other responses unchanged.
  void keep_reconnecting(Response* response) const;

  std::string last_event_id;
};

}  // namespace grey::http

#endif  // GREY_PLUGINS_API_HTTP_EVENT_SOURCE_H_
