#include "versioned/event_page.h"

#include <algorithm>
#include <numeric>

namespace grey::kv {

EventPage::EventPage(const KeyspaceReply& reply, bool with_previous)
    : status(reply.state.status),
      through(reply.results.front().revision),
      more(reply.results.front().more != 0),
      has_previous(with_previous) {
  events_.reserve(reply.items.size() / 2);
  for (size_t i = 0; i + 1 < reply.items.size(); i += 2) {
    KvVersionedEvent& event =
        events_.emplace_back(KvVersionedEvent{reply.items[i], reply.items[i + 1]});
    if (event.previous.version != 0) event.previous.key = event.item.key;
  }
  by_key_.resize(events_.size());
  std::iota(by_key_.begin(), by_key_.end(), 0);
  std::ranges::sort(by_key_, {}, [this](uint32_t each) { return text_of(events_[each].item.key); });
  keys_.reserve(events_.size());
  for (const uint32_t each : by_key_) keys_.push_back(text_of(events_[each].item.key));
}

std::vector<KvVersionedEvent> EventPage::select(const KeyInterval& keys, int64_t after) const {
  std::vector<uint32_t> matches;
  for (auto next = std::ranges::lower_bound(keys_, std::string_view(keys.start));
       next != keys_.end() && (keys.end.empty() || *next < keys.end); ++next) {
    const uint32_t index = by_key_[static_cast<size_t>(next - keys_.begin())];
    if (events_[index].item.mod_revision > after) matches.push_back(index);
  }
  std::ranges::sort(matches);
  std::vector<KvVersionedEvent> selected;
  selected.reserve(matches.size());
  for (const uint32_t each : matches) selected.push_back(events_[each]);
  return selected;
}

}  // namespace grey::kv
