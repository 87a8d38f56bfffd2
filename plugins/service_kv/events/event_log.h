// A bounded list of the cluster events that this node has observed.
#ifndef GREY_SERVICE_KV_EVENTS_EVENT_LOG_H_
#define GREY_SERVICE_KV_EVENTS_EVENT_LOG_H_

#include <boost/json/array.hpp>
#include <cstdint>
#include <deque>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace grey::kv {

inline constexpr size_t kMaxClusterEvents = 256;
inline constexpr size_t kMaxEventGroups = 128;

enum class EventSeverity : uint8_t { info, warning, critical };

struct ClusterEvent {
  uint64_t time_ms = 0;   // Unix time
  std::string_view type;  // A literal. Clients depend on it.
  EventSeverity severity = EventSeverity::info;
  std::string message;
  std::vector<std::string> nodes = {};
  std::set<uint32_t> groups = {};
};

class EventLog {
 public:
  // Keeps the first kMaxEventGroups groups. A full log drops the oldest event of the most frequent
  // type, so that a flapping leader does not displace rare events.
  void add(ClusterEvent event);

  const std::deque<ClusterEvent>& events() const { return events_; }  // newest first
  uint64_t dropped() const { return dropped_; }
  boost::json::array json() const;

 private:
  std::deque<ClusterEvent> events_;
  uint64_t dropped_ = 0;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_EVENTS_EVENT_LOG_H_
