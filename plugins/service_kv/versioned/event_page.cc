#include "versioned/event_page.h"

#include <algorithm>
#include <numeric>

namespace grey::kv {

KeyInterval::KeyInterval(ByteView key, ByteView range_end)
    : start(text_of(key)), end(text_of(range_end)) {
  if (range_end.size == 0) end = start + '\0';
  if (range_end.size == 1 && range_end.data[0] == 0) end.clear();
}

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
}

std::vector<KvVersionedEvent> EventPage::select(const KeyInterval& keys, int64_t after) const {
  const auto key_of = [this](uint32_t each) { return text_of(events_[each].item.key); };
  std::vector<uint32_t> matches;
  for (auto next = std::ranges::lower_bound(by_key_, std::string_view(keys.start), {}, key_of);
       next != by_key_.end() && (keys.end.empty() || key_of(*next) < keys.end); ++next) {
    if (events_[*next].item.mod_revision > after) matches.push_back(*next);
  }
  std::ranges::sort(matches);
  std::vector<KvVersionedEvent> selected;
  selected.reserve(matches.size());
  for (const uint32_t each : matches) selected.push_back(events_[each]);
  return selected;
}

}  // namespace grey::kv
