#include "events/event_log.h"

#include <algorithm>
#include <boost/json/object.hpp>
#include <boost/json/value.hpp>
#include <iterator>
#include <map>
#include <utility>

#include "cluster/time_text.h"
#include "layout/placement.h"

namespace grey::kv {
namespace {

const char* event_severity_name(EventSeverity severity) {
  if (severity == EventSeverity::critical) return "critical";
  return severity == EventSeverity::warning ? "warning" : "info";
}

}  // namespace

void EventLog::add(ClusterEvent event) {
  while (event.groups.size() > kMaxEventGroups) event.groups.erase(std::prev(event.groups.end()));
  const auto older = std::ranges::find_if(
      events_, [&event](const ClusterEvent& each) { return each.time_ms <= event.time_ms; });
  events_.insert(older, std::move(event));
  if (events_.size() <= kMaxClusterEvents) return;
  std::map<std::string_view, size_t> counts;
  for (const ClusterEvent& each : events_) ++counts[each.type];
  const auto victim = std::max_element(
      events_.rbegin(), events_.rend(),
      [&counts](const auto& a, const auto& b) { return counts[a.type] < counts[b.type]; });
  events_.erase(std::prev(victim.base()));
  ++dropped_;
}

boost::json::array EventLog::json() const {
  boost::json::array list;
  for (const ClusterEvent& event : events_) {
    boost::json::array shards;
    for (const uint32_t group : event.groups) {
      if (group != kControlGroup) shards.emplace_back(group - group_of_shard(0));
    }
    boost::json::object out;
    out["time"] = rfc3339_text(event.time_ms);
    out["type"] = event.type;
    out["severity"] = event_severity_name(event.severity);
    out["message"] = event.message;
    out["nodes"] = boost::json::array(event.nodes.begin(), event.nodes.end());
    out["shards"] = std::move(shards);
    list.emplace_back(std::move(out));
  }
  return list;
}

}  // namespace grey::kv
