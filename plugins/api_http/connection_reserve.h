// The connections of one event loop beyond max_connections. Each may send one request, so that
// health checks, lease keep-alives and administration pass when watches hold all the others.
#ifndef GREY_PLUGINS_API_HTTP_CONNECTION_RESERVE_H_
#define GREY_PLUGINS_API_HTTP_CONNECTION_RESERVE_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <vector>

#include "routes.h"

namespace grey::http {

class Session;

// All calls are on its loop. A session must leave() before it is destroyed.
class ConnectionReserve {
 public:
  // A listener accepts 64 connections per iteration, and their requests are read in the next.
  static constexpr size_t kMaxReading = 128;
  // Per route class, so that keep-alives that wait for a quorum cannot block health checks.
  static constexpr size_t kMaxRunning = 64;
  // For the whole request, and for any progress in reading the response.
  static constexpr uint64_t kTimeoutNs = 2'000'000'000;

  // Adds a session whose request has not arrived. Returns the one that it displaces, or null.
  [[nodiscard]] Session* enter(Session* session);
  // The session's request is complete. False: it must be refused.
  [[nodiscard]] bool begin(Session* session, RouteClass route_class);
  // Does nothing if the session is not in the reserve.
  void leave(Session* session);

 private:
  std::vector<Session*> reading_;  // oldest first
  std::map<RouteClass, std::vector<Session*>> running_;
};

}  // namespace grey::http

#endif  // GREY_PLUGINS_API_HTTP_CONNECTION_RESERVE_H_
