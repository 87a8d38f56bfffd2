#include "scripting/script_cache.h"

#include <algorithm>
#include <mutex>
#include <shared_mutex>
#include <utility>

#include "bus/node_bus.h"

namespace grey::resp {
namespace {

constexpr size_t kScriptHashDigits = 40;
constexpr uint32_t kScriptOriginLevel = 6;  // the feature level

}  // namespace

// Nodes send sources without hashes, so a script can only be stored under its true hash.
ScriptCache::ScriptCache(Context* context)
    : context_(context),
      count_limit_(context->host->meter(), "resp_loaded_scripts", ScriptLru::kMaxCount),
      byte_limit_(context->host->meter(), "resp_loaded_script_bytes",
                  context->settings.script_cache_bytes),
      loaded_(context->settings.script_cache_bytes),
      evaluated_(context->settings.script_cache_bytes) {
  NodeBus* bus = context->bus.get();
  bus->handle(BusType::script_add, [this](Loop*, uint32_t, std::string_view source) {
    if (source.size() <= kMaxScriptBytes) load(std::make_shared<const Script>(source));
    return std::string();
  });
  for (const BusType type : {BusType::script_fetch, BusType::script_fetch_with_origin}) {
    bus->handle(type, [this, type](Loop*, uint32_t, std::string_view request) {
      return answer_fetch(request, type == BusType::script_fetch_with_origin);
    });
  }
  bus->handle(BusType::script_flush, [this](Loop*, uint32_t, std::string_view) {
    clear();
    return std::string();
  });
}

ScriptCache::Entry ScriptCache::find(const std::string& sha1) const {
  const std::shared_lock lock(mutex_);
  const Entry script = loaded_.find(sha1);
  return script ? script : evaluated_.find(sha1);
}

void ScriptCache::add(Entry script) {
  const std::lock_guard lock(mutex_);
  add_locked(std::move(script), Origin::eval);
}

void ScriptCache::load(Entry script) {
  const std::lock_guard lock(mutex_);
  add_locked(std::move(script), Origin::load);
}

void ScriptCache::add_locked(Entry script, Origin origin) {
  if (loaded_.find(script->sha1)) return;
  if (origin == Origin::eval) return evaluated_.add(std::move(script));
  evaluated_.erase(script->sha1);
  loaded_.add(std::move(script));
  export_usage();
}

void ScriptCache::export_usage() const {
  count_limit_.set(loaded_.count());
  byte_limit_.set(loaded_.bytes());
}

void ScriptCache::share(Loop* loop, const Entry& script, std::function<void()> done) {
  load(script);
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
  const bool with_origin = context_->services.namespaces->feature_level(loop) >= kScriptOriginLevel;
  std::shared_lock lock(mutex_);
  Fetch started{std::move(sha1s), with_origin, flushes_};
  lock.unlock();
  const BusType type = with_origin ? BusType::script_fetch_with_origin : BusType::script_fetch;
  context_->bus->call(loop, type, request,
                      [this, started = std::move(started),
                       done = std::move(done)](const NodeBus::Replies& replies) {
                        for (const std::string& reply : replies) add_fetched(reply, started);
                        done();
                      });
}

std::string ScriptCache::answer_fetch(std::string_view request, bool with_origin) const {
  std::string reply;
  const auto sha1s = decode_texts(request, kMaxFetchCount);
  if (!sha1s) return reply;
  const std::shared_lock lock(mutex_);
  for (const std::string_view sha1 : *sha1s) {
    const Entry loaded = loaded_.find(sha1);
    const Entry script = loaded ? loaded : evaluated_.find(sha1);
    if (!script || reply.size() + script->source.size() > kMaxFetchBytes) continue;
    const auto origin = static_cast<char>(loaded ? Origin::load : Origin::eval);
    append_text(&reply, with_origin ? origin + script->source : script->source);
  }
  return reply;
}

void ScriptCache::add_fetched(std::string_view reply, const Fetch& fetch) {
  const auto sources = decode_texts(reply, fetch.wanted.size());
  if (!sources) return;
  for (std::string_view source : *sources) {
    Origin origin = Origin::eval;
    if (fetch.with_origin) {
      if (source.empty()) continue;
      if (source.front() == static_cast<char>(Origin::load)) origin = Origin::load;
      source.remove_prefix(1);
    }
    if (source.size() > kMaxScriptBytes) continue;
    auto script = std::make_shared<const Script>(source);
    if (!std::binary_search(fetch.wanted.begin(), fetch.wanted.end(), script->sha1)) continue;
    const std::lock_guard lock(mutex_);
    // A reply that was in flight must not undo a flush.
    if (fetch.flushes == flushes_) add_locked(std::move(script), origin);
  }
}

void ScriptCache::flush(Loop* loop, std::function<void()> done) {
  clear();
  context_->bus->call(loop, BusType::script_flush, "",
                      [done = std::move(done)](const NodeBus::Replies&) { done(); });
}

void ScriptCache::clear() {
  const std::lock_guard lock(mutex_);
  loaded_.clear();
  evaluated_.clear();
  export_usage();
  ++flushes_;
}

size_t ScriptCache::count() const {
  const std::shared_lock lock(mutex_);
  return loaded_.count() + evaluated_.count();
}

uint64_t ScriptCache::bytes() const {
  const std::shared_lock lock(mutex_);
  return loaded_.bytes() + evaluated_.bytes();
}

}  // namespace grey::resp
