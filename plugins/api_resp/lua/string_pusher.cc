#include "lua/string_pusher.h"

#include <algorithm>
#include <bit>
#include <cstring>
#include <functional>
#include <utility>

namespace grey::resp::lua {
namespace {

constexpr size_t kMinSampledBytes = 32;  // Lua hashes all bytes of a shorter string
constexpr size_t kLongChain = 32;
// Recording a chain costs as much as several searches, so a few strings do not justify it.
constexpr uint32_t kToleratedSearches = 64;
constexpr uint64_t kStringOverheadBytes = 64;

// The leading fields of three private structures of Lua 5.1, whose last release was in 2012.
static_assert(LUA_VERSION_NUM == 501);
struct InternedString {
  InternedString* next;
  uint8_t flags[3];
  uint32_t hash;
  size_t size;

  std::string_view text() const { return {reinterpret_cast<const char*>(this + 1), size}; }
};
struct StringTable {
  InternedString** chains;
  uint32_t count;
  int chain_count;
  lua_Alloc allocate;
  void* allocator;

  InternedString*& chain(uint32_t hash) const {
    return chains[hash & static_cast<uint32_t>(chain_count - 1)];
  }
};
struct ThreadHeader {
  void* next;
  uint8_t flags[3];
  void* stack[2];
  StringTable* strings;
};

StringTable& string_table_of(lua_State* state) {
  ThreadHeader header{};
  std::memcpy(&header, state, sizeof(header));
  return *header.strings;
}

// Must equal the hash that Lua stores with the string.
uint32_t sampled_hash(std::string_view text) {
  const size_t stride = text.size() / kMinSampledBytes + 1;
  auto hash = static_cast<uint32_t>(text.size());
  for (size_t end = text.size(); end >= stride; end -= stride) {
    hash ^= (hash << 5) + (hash >> 2) + static_cast<uint8_t>(text[end - 1]);
  }
  return hash;
}

// Whether the library has the layout and the hash function that this file expects.
bool has_known_internals(lua_State* state) {
  void* allocator = nullptr;
  const StringTable& table = string_table_of(state);
  if (table.allocate != lua_getallocf(state, &allocator) || table.allocator != allocator) {
    return false;
  }
  constexpr std::string_view kProbe = "a string of which Lua hashes only every second byte";
  push_text(state, kProbe);
  const auto* probe = reinterpret_cast<const InternedString*>(lua_tostring(state, -1)) - 1;
  const bool is_known = probe->size == kProbe.size() && probe->hash == sampled_hash(kProbe);
  lua_pop(state, 1);
  return is_known;
}

size_t chain_length(const InternedString* chain, size_t limit) {
  size_t length = 0;
  for (; chain != nullptr && length < limit; chain = chain->next) ++length;
  return length;
}

// Those of strings are odd, those of chains even, and none is 0.
uint64_t string_fingerprint(std::string_view text) {
  return std::hash<std::string_view>()(text) | 1;
}
uint64_t chain_fingerprint(uint32_t hash) {
  return (uint64_t{hash} + 1) * 2;
}

}  // namespace

StringPusher::StringPusher(lua_State* state)
    : state_(state), budget_(Budget::of(state)), slot_(lua_gettop(state) + 1) {
  lua_pushnil(state);
}

// While the chain is hidden, Lua must not raise, collect garbage or resize the table.
void StringPusher::push(std::string_view text) {
  if (text.size() < kMinSampledBytes) return push_text(state_, text);
  const uint32_t hash = sampled_hash(text);
  const bool is_new = is_known_to_be_new(text, hash);
  budget_.require_memory(state_, text.size() + kStringOverheadBytes);
  const StringTable& table = string_table_of(state_);
  if (!is_new || std::cmp_greater_equal(table.count, table.chain_count)) {
    return push_text(state_, text);
  }
  lua_gc(state_, LUA_GCSTOP, 0);  // until the budget's next collection
  InternedString* hidden = std::exchange(table.chain(hash), nullptr);
  push_text(state_, text);
  table.chain(hash)->next = hidden;
}

bool StringPusher::is_known_to_be_new(std::string_view text, uint32_t hash) {
  if (!is_supported_) is_supported_ = has_known_internals(state_);
  if (!*is_supported_) return false;
  if (count_ == 0 || *find(chain_fingerprint(hash)) == 0) {
    if (chain_length(string_table_of(state_).chain(hash), kLongChain) < kLongChain) return false;
    if (++long_searches_ <= kToleratedSearches) return false;
    record_chain(hash);
  }
  reserve(1);
  return insert(string_fingerprint(text));
}

void StringPusher::record_chain(uint32_t hash) {
  const StringTable& table = string_table_of(state_);
  // Reserving may resize the table, which changes the chain but adds no string with this hash.
  reserve(1 + chain_length(table.chain(hash), SIZE_MAX));
  insert(chain_fingerprint(hash));
  uint64_t bytes = 0;
  for (const InternedString* each = table.chain(hash); each != nullptr; each = each->next) {
    if (each->hash != hash) continue;
    insert(string_fingerprint(each->text()));
    bytes += each->size;
  }
  budget_.charge_bytes(state_, bytes);
}

void StringPusher::reserve(size_t more) {
  if (2 * (count_ + more) <= fingerprints_.size()) return;
  const size_t size = std::bit_ceil(2 * (count_ + more));
  budget_.require_memory(state_, size * sizeof(uint64_t));
  auto* larger = static_cast<uint64_t*>(lua_newuserdata(state_, size * sizeof(uint64_t)));
  std::fill_n(larger, size, 0);
  for (const uint64_t each : std::exchange(fingerprints_, std::span(larger, size))) {
    if (each != 0) *find(each) = each;
  }
  lua_replace(state_, slot_);
}

uint64_t* StringPusher::find(uint64_t fingerprint) {
  const size_t mask = fingerprints_.size() - 1;
  size_t at = fingerprint / 2 & mask;
  while (fingerprints_[at] != 0 && fingerprints_[at] != fingerprint) at = (at + 1) & mask;
  return &fingerprints_[at];
}

bool StringPusher::insert(uint64_t fingerprint) {
  const bool is_new = std::exchange(*find(fingerprint), fingerprint) == 0;
  if (is_new) ++count_;
  return is_new;
}

}  // namespace grey::resp::lua
