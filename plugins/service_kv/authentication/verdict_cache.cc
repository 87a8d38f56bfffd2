#include "authentication/verdict_cache.h"

namespace grey::kv {
namespace {

size_t cached_bytes(const Verdict& verdict) {
  constexpr size_t kEntryOverheadBytes = 192;  // the nodes of the list and the index
  return verdict.memory_bytes() + kEntryOverheadBytes;
}

}  // namespace

VerdictPtr VerdictCache::find(const TokenHash& token) const {
  const auto found = index_.find(token);
  return found == index_.end() ? nullptr : found->second->second;
}

void VerdictCache::store(const TokenHash& token, VerdictPtr verdict) {
  if (const auto found = index_.find(token); found != index_.end()) erase(found->second);
  Space& space = space_of(*verdict);
  space.bytes += cached_bytes(*verdict);
  index_[token] = space.entries.emplace(space.entries.end(), token, std::move(verdict));
  while (space.bytes > space.limit_bytes) erase(space.entries.begin());
}

void VerdictCache::erase(Entries::iterator entry) {
  Space& space = space_of(*entry->second);
  space.bytes -= cached_bytes(*entry->second);
  index_.erase(entry->first);
  space.entries.erase(entry);
}

}  // namespace grey::kv
