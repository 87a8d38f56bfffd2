#include "scripting/script_cache.h"

#include <algorithm>
#include <mutex>
#include <shared_mutex>
#include <utility>

#include "bus/node_bus.h"

namespace grey::resp {
namespace {

constexpr size_t kScriptHashDigits = 40;

}  // namespace

// Nodes send sources without hashes, so a script can only be stored under its true hash.
ScriptCache::ScriptCache(Context* context)
    : context_(context), scripts_(context->settings.script_cache_bytes) {
  NodeBus* bus = context->bus.get();
  bus->handle(BusType::script_add, [this](Loop*, uint32_t, std::string_view source) {
    if (source.size() <= kMaxScriptBytes) add(std::make_shared<const Script>(source));
    return std::string();
  });
  bus->handle(BusType::script_fetch,
              [this](Loop*, uint32_t, std::string_view request) { return answer_fetch(request); });
  bus->handle(BusType::script_flush, [this](Loop*, uint32_t, std::string_view) {
    clear();
    return std::string();
  });
}

ScriptCache::Entry ScriptCache::find(const std::string& sha1) const {
  const std::shared_lock lock(mutex_);
  return scripts_.find(sha1);
}

void ScriptCache::add(Entry script) {
  const std::lock_guard lock(mutex_);
  scripts_.add(std::move(script));
}

void ScriptCache::share(Loop* loop, const Entry& script, std::function<void()> done) {
  add(script);
  context_->bus->call(loop, BusType::script_add, script->source,
                      [done = std::move(done)](const NodeBus::Replies&) { done(); });
}

void ScriptCache::fetch(Loop* loop, std::vector<std::string> sha1s, std::function<void()> done) {
  std::erase_if(sha1s, [this](const std::string& sha1) {
    return sha1.size() != kScriptHashDigits || find(sha1) != nullptr;
  });
  sha1s.resize(std::min(sha1s.size(), kMaxFetchCount));
  if (sha1s.empty()) return done();
  std::sort(sha1s.begin(), sha1s.end());
  sha1s.erase(std::unique(sha1s.begin(), sha1s.end()), sha1s.end());
  std::string request;
  for (const std::string& sha1 : sha1s) append_text(&request, sha1);
  std::shared_lock lock(mutex_);
  const uint64_t flushes = flushes_;
  lock.unlock();
  context_->bus->call(loop, BusType::script_fetch, request,
                      [this, flushes, wanted = std::move(sha1s),
                       done = std::move(done)](const NodeBus::Replies& replies) {
                        for (const std::string& reply : replies)
                          add_fetched(reply, wanted, flushes);
                        done();
                      });
}

std::string ScriptCache::answer_fetch(std::string_view request) {
  std::string reply;
  const auto sha1s = decode_texts(request, kMaxFetchCount);
  if (!sha1s) return reply;
  for (const std::string_view sha1 : *sha1s) {
    const Entry script = find(std::string(sha1));
    if (script && reply.size() + script->source.size() <= kMaxFetchBytes) {
      append_text(&reply, script->source);
    }
  }
  return reply;
}

void ScriptCache::add_fetched(std::string_view reply, const std::vector<std::string>& wanted,
                              uint64_t flushes) {
  const auto sources = decode_texts(reply, wanted.size());
  if (!sources) return;
  for (const std::string_view source : *sources) {
    if (source.size() > kMaxScriptBytes) continue;
    auto script = std::make_shared<const Script>(source);
    if (!std::binary_search(wanted.begin(), wanted.end(), script->sha1)) continue;
    const std::lock_guard lock(mutex_);
    // A reply that was in flight must not undo a flush.
    if (flushes == flushes_) scripts_.add(std::move(script));
  }
}

void ScriptCache::flush(Loop* loop, std::function<void()> done) {
  clear();
  context_->bus->call(loop, BusType::script_flush, "",
                      [done = std::move(done)](const NodeBus::Replies&) { done(); });
}

void ScriptCache::clear() {
  const std::lock_guard lock(mutex_);
  scripts_.clear();
  ++flushes_;
}

size_t ScriptCache::count() const {
  const std::shared_lock lock(mutex_);
  return scripts_.count();
}

uint64_t ScriptCache::bytes() const {
  const std::shared_lock lock(mutex_);
  return scripts_.bytes();
}

}  // namespace grey::resp
