#include "key_walk.h"

#include <algorithm>
#include <utility>

#include "grey/glue/prefix.h"
#include "plan.h"
#include "words.h"

namespace grey::resp {
namespace {

constexpr size_t kMostKeys = 100'000;  // of KEYS
// Of one page. To compare a text with a pattern takes as long as the product of their lengths, at
// worst: a page is compared in a moment.
constexpr uint64_t kPageBytes = 256 << 10;
constexpr uint64_t kPageSteps = 4 << 20;

}  // namespace

KeyWalk::KeyWalk(Context* context, Login login, Loop* loop, uint32_t protocol, Options options)
    : Work(protocol),
      context_(context),
      login_(std::move(login)),
      loop_(loop),
      options_(std::move(options)) {
  const std::string prefix = literal_prefix(options_.pattern);
  if (options_.start < prefix) options_.start = prefix;
  end_ = behind_prefix(prefix);
}

void KeyWalk::begin(std::function<void()> done) {
  done_ = std::move(done);
  if (options_.none || (!end_.empty() && options_.start >= end_)) return finish(false);
  ask();
}

void KeyWalk::ask() {
  KvRangeRequest request{};
  request.struct_size = sizeof(request);
  request.consistency = options_.stale ? KvConsistency::stale : KvConsistency::linearizable;
  request.start = view_of(options_.start);
  request.end = view_of(end_);
  request.limit = options_.page_keys;
  request.keys_only = 1;
  request.max_bytes = std::min(kPageBytes, kPageSteps / (options_.pattern.size() + 1));
  context_->calls->submit(loop_, login_.kv, request,
                          [this, self = shared_from_this()](
                              KvCode code, const char* message, std::span<const KvItem> items,
                              bool more) { page(code, message, items, more); });
}

void KeyWalk::page(KvCode code, const char* message, std::span<const KvItem> items, bool more) {
  if (is_cancelled) return std::exchange(done_, nullptr)();
  if (code != KvCode::ok) {
    reply.error(error_text(code, message));
    return std::exchange(done_, nullptr)();
  }
  for (const KvItem& item : items) {
    if (!matches(options_.pattern, text_of(item.key))) continue;
    bytes_ += item.key.size;
    found_.push_back(string_of(item.key));
  }
  if (!items.empty()) options_.start = string_of(items.back().key) + '\0';
  if (!options_.whole || !more) return finish(more);
  if (found_.size() > kMostKeys || bytes_ > context_->most_bytes) {
    reply.error("ERR result exceeds " + std::to_string(kMostKeys) + " keys or " +
                std::to_string(context_->most_bytes) + " bytes; use SCAN");
    return std::exchange(done_, nullptr)();
  }
  ask();
}

void KeyWalk::finish(bool more) {
  if (!options_.whole) {
    const uint64_t cursor = more ? context_->places.keep(options_.start, options_.owner,
                                                         loop_->now_ns(), context_->seed)
                                 : 0;
    reply.array(2);
    reply.bulk(std::to_string(cursor));
  }
  reply.array(found_.size());
  for (const std::string& key : found_) reply.bulk(key);
  std::exchange(done_, nullptr)();
}

}  // namespace grey::resp
