#include "watch/page_reader.h"

#include <utility>

#include "layout/placement.h"
#include "watch/watch_shared.h"

namespace grey::kv {
namespace {

constexpr uint32_t kTurnsPerShard = 2;

}  // namespace

void WatchPageReader::read(OperationKind kind, uint32_t shard, const WatchRead& read,
                           uint64_t deadline_ns, Done done) {
  calls_->call({kind, group_of_shard(shard), encode_watch_read(read), deadline_ns},
               [this, sent_ns = calls_->loop()->now_ns(), done = std::move(done)](
                   const Operation& answer) { done(decode(answer, sent_ns)); });
}

void WatchPageReader::assign_serials(ReceivedPage* page) {
  for (ReceivedSet& set : page->sets) {
    for (KvEvent& event : set.events) event.serial = ++last_serial_;
  }
}

void WatchPageReader::take_turn(uint32_t shard, std::function<bool()> start) {
  turns_[shard].waiting.push_back(std::move(start));
  start_turns(shard);
}

void WatchPageReader::end_turn(uint32_t shard) {
  --turns_[shard].running;
  start_turns(shard);
}

void WatchPageReader::start_turns(uint32_t shard) {
  Turns& turns = turns_[shard];
  for (; turns.running < kTurnsPerShard && !turns.waiting.empty(); turns.waiting.pop_front()) {
    if (turns.waiting.front()()) ++turns.running;
  }
}

ReceivedPage WatchPageReader::decode(const Operation& answer, uint64_t sent_ns) {
  if (answer.code != KvCode::ok) return {answer.code, answer.message};
  ReceivedPage page;
  if (!decode_watch_page(answer.value.view(), &page.head)) return {KvCode::internal};
  if (page.head.compacted) return {kCompacted};
  for (const auto& [position, bytes] : std::exchange(page.head.sets, {})) {
    ReceivedSet& set = page.sets.emplace_back();
    set.position = position;
    set.bytes = Buffer::copy_of(bytes);  // a slice would keep the whole peer message
    if (!decode_change_set(set.bytes.view(), &set)) return {KvCode::internal};
  }
  assign_serials(&page);
  if (!page.head.more) {
    // The leader's clock measured the wait, and it may run faster than this node's.
    const uint64_t waited_ns = page.head.waited_ms * kNsPerMs * 2 / 3;
    page.current_at_ns = moment_of(page.head.age_ms, sent_ns + waited_ns);
  }
  return page;
}

}  // namespace grey::kv
