#include "model.h"

#include <algorithm>

#include "engine.h"

namespace grey::testkit {

Ops numbered(int from, int to, const std::string& value) {
  Ops ops;
  for (int i = from; i < to; ++i) ops.push_back(put("k" + std::to_string(1000 + i), value));
  return ops;
}

void apply(const Ops& ops, Content* content) {
  for (const Op& op : ops) {
    if (op.kind == WriteKind::put) {
      (*content)[op.key] = op.value;
    } else if (op.kind == WriteKind::erase) {
      content->erase(op.key);
    } else if (op.key < op.value) {
      content->erase(content->lower_bound(op.key), content->lower_bound(op.value));
    }
  }
}

std::vector<WriteOp> as_given(const Ops& ops) {
  std::vector<WriteOp> given;
  given.reserve(ops.size());
  for (const Op& op : ops) given.push_back({op.kind, 0, view_of(op.key), view_of(op.value)});
  return given;
}

std::string describe(const Range& range) {
  std::string text = range.start.empty() && range.end.empty() ? "all keys" : "the keys";
  if (!range.start.empty()) text += " from " + quote(range.start);
  if (!range.end.empty()) text += " to below " + quote(range.end);
  if (range.reverse) text += " backwards";
  if (range.keys_only) text += " without values";
  if (range.value_head != 0) {
    text += " with the first " + std::to_string(range.value_head) + " bytes of each value";
  }
  const Range usual;
  if (range.max_items != usual.max_items) {
    text += ", pages of " + std::to_string(range.max_items) + " items";
  }
  if (range.max_bytes != usual.max_bytes) {
    text += ", pages of " + std::to_string(range.max_bytes) + " bytes";
  }
  return text;
}

void Story::note(uint64_t index, const Ops& ops) {
  for (const Op& op : ops) {
    if (op.kind == WriteKind::erase_range) {
      ranges_.emplace_back(index, op);
    } else {
      events_[op.key] = {index, op.kind};
    }
  }
}

void Story::note_import(const Ops& puts) {
  for (const Op& op : puts) imported_.insert(op.key);
}

std::string Story::of(std::string_view key) const {
  std::string text = "never written";
  if (imported_.contains(key)) text = "only added to an uncommitted import";
  uint64_t last = 0;
  if (const auto found = events_.find(key); found != events_.end()) {
    last = found->second.index;
    text = found->second.kind == WriteKind::put ? "put" : "erased";
    text += " at index " + std::to_string(last);
  }
  for (const auto& [index, range] : ranges_) {
    if (index < last || key < range.key || key >= range.value) continue;
    last = index;
    text = "erased with a range at index " + std::to_string(index);
  }
  return text;
}

namespace {

Items expected_items(const Content& content, const Range& range) {
  Items items;
  for (const auto& [key, value] : content) {
    if (key < range.start || (!range.end.empty() && key >= range.end)) continue;
    const size_t shown = range.keys_only ? 0 : range.value_head ? range.value_head : value.size();
    items.emplace_back(key, value.substr(0, shown));
  }
  if (range.reverse) std::reverse(items.begin(), items.end());
  return items;
}

std::string missing(const std::string& key, const Story& story) {
  return quote(key) + " is missing but was " + story.of(key);
}

// What is wrong with an item that is not the one that belongs there; empty when that one is
// missing.
std::string why_unexpected(const Content& content, const Items& wanted, const Items& found,
                           size_t at, const Story& story) {
  const std::string& key = found[at].first;
  const auto is_it = [&](const auto& item) { return item.first == key; };
  if (std::any_of(found.begin(), found.begin() + static_cast<ptrdiff_t>(at), is_it)) {
    return quote(key) + " appears twice";
  }
  if (std::any_of(wanted.begin(), wanted.end(), is_it)) return {};
  if (content.contains(key)) return quote(key) + " is outside the range";
  return quote(key) + " is present but was " + story.of(key);
}

}  // namespace

std::string find_difference(const Content& expected, const Range& range, const Items& found,
                            const Story& story) {
  const Items wanted = expected_items(expected, range);
  for (size_t i = 0; i < found.size(); ++i) {
    const bool in_place = i < wanted.size() && found[i].first == wanted[i].first;
    if (in_place && found[i].second == wanted[i].second) continue;
    if (in_place) {
      return quote(found[i].first) + " has the value " + quote(found[i].second) + " instead of " +
             quote(wanted[i].second) + ", " + story.of(found[i].first);
    }
    std::string why = why_unexpected(expected, wanted, found, i, story);
    if (!why.empty()) return why;
    const auto is_it = [&](const auto& item) { return item.first == wanted[i].first; };
    if (std::none_of(found.begin(), found.end(), is_it)) return missing(wanted[i].first, story);
    return quote(found[i].first) + " comes before " + quote(wanted[i].first) +
           ": keys are ordered as unsigned bytes, and a prefix sorts first";
  }
  return found.size() < wanted.size() ? missing(wanted[found.size()].first, story) : "";
}

}  // namespace grey::testkit
