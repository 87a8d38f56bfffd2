#include "connection_reserve.h"

namespace grey::http {

Session* ConnectionReserve::enter(Session* session) {
  reading_.push_back(session);
  if (reading_.size() <= kMaxReading) return nullptr;
  Session* oldest = reading_.front();
  reading_.erase(reading_.begin());
  return oldest;
}

bool ConnectionReserve::begin(Session* session, RouteClass route_class) {
  std::erase(reading_, session);
  std::vector<Session*>& running = running_[route_class];
  if (running.size() >= kMaxRunning) return false;
  running.push_back(session);
  return true;
}

void ConnectionReserve::leave(Session* session) {
  std::erase(reading_, session);
  for (auto& [route_class, running] : running_) std::erase(running, session);
}

}  // namespace grey::http
