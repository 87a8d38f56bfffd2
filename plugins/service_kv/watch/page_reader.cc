#include "watch/page_reader.h"

#include <algorithm>
#include <utility>

#include "grey/glue/mark.h"
#include "layout/placement.h"
#include "watch/watch_shared.h"

namespace grey::kv {
namespace {

constexpr uint32_t kTurnsPerShard = 2;

uint64_t current_at_of(const WatchPage& head, uint64_t sent_ns) {
  // The leader's clock measured the wait, and it may run faster than this node's.
  const uint64_t waited_ns = head.waited_ms * kNsPerMs * 2 / 3;
  return moment_of(head.age_ms, sent_ns + waited_ns);
}

ReceivedPage with_time(ReceivedPage page, uint64_t current_at_ns) {
  if (page.code == KvCode::ok && !page.head.more) page.current_at_ns = current_at_ns;
  return page;
}

}  // namespace

void WatchPageReader::read(OperationKind kind, uint32_t shard, const WatchRead& read,
                           uint64_t deadline_ns, Done done) {
  calls_->call(
      {kind, group_of_shard(shard), encode_watch_read(read), deadline_ns},
      [this, sent_ns = calls_->loop()->now_ns(), done = std::move(done)](const Operation& answer) {
        if (answer.code != KvCode::ok) return done({answer.code, answer.message});
        ReceivedPage page = decode(answer.value.view());
        const uint64_t current_at_ns = current_at_of(page.head, sent_ns);
        done(with_time(std::move(page), current_at_ns));
      });
}

void WatchPageReader::read_parts(uint32_t shard, const WatchRead& read, uint64_t deadline_ns,
                                 std::function<void(JointPage)> done) {
  auto replied = [this, sent_ns = calls_->loop()->now_ns(),
                  done = std::move(done)](const Operation& answer) {
    if (answer.code != KvCode::ok) return done({{answer.code, answer.message}});
    WatchPage head;
    if (!decode_watch_page(answer.value.view(), &head)) return done({{KvCode::internal}});
    JointPage page{{KvCode::ok, "", {head.through}, {}, current_at_of(head, sent_ns)}};
    for (const auto& [part, encoded] : head.sets) {
      std::optional<ReceivedPage>& news = page.news[part];
      if (encoded.size == 0) continue;
      GREY_MARK("joint poll: a part has events");
      news = with_time(decode(encoded), page.rest.current_at_ns);
    }
    done(std::move(page));
  };
  calls_->call(
      {OperationKind::watch_changes, group_of_shard(shard), encode_watch_read(read), deadline_ns},
      std::move(replied));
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

ReceivedPage WatchPageReader::decode(ByteView encoded) {
  ReceivedPage page;
  if (!decode_watch_page(encoded, &page.head)) return {KvCode::internal};
  if (page.head.compacted) return {kCompacted};
  for (const auto& [position, bytes] : std::exchange(page.head.sets, {})) {
    ReceivedSet& set = page.sets.emplace_back();
    set.position = position;
    set.bytes = Buffer::copy_of(bytes);  // a slice would keep the whole peer message
    if (!decode_change_set(set.bytes.view(), &set)) return {KvCode::internal};
  }
  assign_serials(&page);
  return page;
}

}  // namespace grey::kv
