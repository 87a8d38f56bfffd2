#include "preconditions.h"

#include <algorithm>
#include <iterator>
#include <string_view>

#include "target.h"

namespace grey::http {
namespace {

constexpr uint64_t kMissing = 0;

// "12" to 12. Tags are compared as texts, so "012" is none of ours.
std::optional<uint64_t> revision_of_tag(std::string_view tag) {
  const auto revision = parse_number(tag);
  const bool ours = revision && *revision != kMissing && tag.front() != '0';
  return ours ? revision : std::nullopt;
}

void skip(std::string_view characters, std::string_view* text) {
  text->remove_prefix(std::min(text->find_first_not_of(characters), text->size()));
}

// Takes a quoted tag or a bare number from the front, and returns it without quotes.
std::optional<std::string_view> take_tag(std::string_view* text) {
  const bool quoted = text->starts_with('"');
  const size_t end =
      quoted ? text->find('"', 1) : std::min(text->find_first_not_of("0123456789"), text->size());
  if (end == 0 || end == text->npos) return std::nullopt;
  const std::string_view tag = quoted ? text->substr(1, end - 1) : text->substr(0, end);
  text->remove_prefix(quoted ? end + 1 : end);
  return tag;
}

// False when it is no list of tags, or an empty one.
bool read_tags(std::string_view text, bool with_weak, std::vector<uint64_t>* revisions) {
  bool any = false;
  for (skip(" \t,", &text); !text.empty(); skip(" \t,", &text)) {
    const bool weak = text.starts_with("W/\"");
    if (weak) text.remove_prefix(2);
    const auto tag = take_tag(&text);
    if (!tag) return false;
    const auto revision = revision_of_tag(*tag);
    if (revision && (with_weak || !weak)) revisions->push_back(*revision);
    skip(" \t", &text);
    if (!text.empty() && text.front() != ',') return false;
    any = true;
  }
  std::sort(revisions->begin(), revisions->end());
  revisions->erase(std::unique(revisions->begin(), revisions->end()), revisions->end());
  return any;
}

}  // namespace

bool KeyStates::contains(uint64_t revision) const {
  return std::binary_search(revisions.begin(), revisions.end(), revision) != excluded;
}

std::optional<KeyStates> states_of_if_match(const std::optional<std::string>& field) {
  if (!field) return KeyStates{};
  if (*field == "*") return KeyStates{{kMissing}, true};
  KeyStates states{{}, false};
  if (!read_tags(*field, false, &states.revisions)) return std::nullopt;
  return states;
}

std::optional<KeyStates> states_of_if_none_match(const std::optional<std::string>& field) {
  if (!field) return KeyStates{};
  if (*field == "*") return KeyStates{{kMissing}, false};
  KeyStates states;
  if (!read_tags(*field, true, &states.revisions)) return std::nullopt;
  return states;
}

KeyStates intersection(const KeyStates& a, const KeyStates& b) {
  if (a.excluded && b.excluded) {
    KeyStates both;
    std::set_union(a.revisions.begin(), a.revisions.end(), b.revisions.begin(), b.revisions.end(),
                   std::back_inserter(both.revisions));
    return both;
  }
  const KeyStates& listed = a.excluded ? b : a;
  const KeyStates& other = a.excluded ? a : b;
  KeyStates both{{}, false};
  std::copy_if(listed.revisions.begin(), listed.revisions.end(), std::back_inserter(both.revisions),
               [&](uint64_t revision) { return other.contains(revision); });
  return both;
}

void set_condition(const KeyStates& states, KvRequest* request) {
  const bool one = states.revisions.size() == 1;
  if (states.excluded && states.revisions.empty()) {
    request->condition = KvCondition::none;
  } else if (one && states.revisions.front() == kMissing) {
    request->condition = states.excluded ? KvCondition::exists : KvCondition::missing;
  } else if (one && !states.excluded) {
    request->condition = KvCondition::revision_is;
    request->revision = states.revisions.front();
  } else {
    request->condition = states.excluded ? KvCondition::none_of : KvCondition::one_of;
    request->revisions = states.revisions.data();
    request->revision_count = states.revisions.size();
  }
}

}  // namespace grey::http
