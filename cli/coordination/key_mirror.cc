#include "coordination/key_mirror.h"

#include <utility>

#include "json_view.h"

namespace greyctl {

void KeyMirror::filter(WatchLine& line) {
  std::vector<WatchEvent> news;
  for (WatchEvent& event : line.events) {
    if (record(event, line.is_initial)) news.push_back(std::move(event));
  }
  line.events = std::move(news);
}

bool KeyMirror::record(const WatchEvent& event, bool is_listed) {
  if (event.type != "put") return keys_.erase(event.key) != 0;
  const Version version{event.revision, std::hash<std::string>()(event.value), listing_};
  const Version known = std::exchange(keys_[event.key], version);
  return !is_listed || known.revision != version.revision || known.value_hash != version.value_hash;
}

WatchLine KeyMirror::end_listing() {
  WatchLine line;
  line.is_initial = true;
  line.fields["initial"] = true;
  for (auto entry = keys_.begin(); entry != keys_.end();) {
    if (entry->second.listing == listing_) {
      ++entry;
      continue;
    }
    WatchEvent& event = line.events.emplace_back();
    event.type = "delete";
    event.key = entry->first;
    event.json["type"] = event.type;
    set_bytes_field(event.json, "key", event.key);
    entry = keys_.erase(entry);
  }
  return line;
}

}  // namespace greyctl
