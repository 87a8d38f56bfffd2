#include "access/record_walk.h"

#include <algorithm>
#include <utility>

#include "grey/glue/prefix.h"
#include "layout/placement.h"
#include "request/record_scan.h"

namespace grey::kv {
namespace {

constexpr size_t kMaxShardsPerRound = 16;

struct WalkedShard {
  uint32_t group = 0;
  SlotRange slots;
};

enum class WalkProgress { shard_ended, shard_has_more, page_full };

std::vector<WalkedShard> shards_to_walk(const ShardMap& map, const RecordWalk& walk, uint32_t slot,
                                        size_t limit) {
  std::vector<WalkedShard> shards;
  while (slot < kSlots && shards.size() < limit) {
    const uint32_t group = map.group_of_slot(slot);
    const SlotRange slots = map.slots(group);
    const auto overlaps = [slots](SlotRange wanted) {
      return wanted.begin < slots.end && slots.begin < wanted.end;
    };
    if (std::ranges::any_of(walk.slots, overlaps)) shards.push_back({group, slots});
    slot = slots.end;
  }
  return shards;
}

std::string first_name_in(SlotRange shard, const WalkPosition& position) {
  for (const WalkPosition::Mark& mark : position.marks) {
    if (mark.end_slot >= shard.end) return mark.name;
  }
  return "";
}

// Makes the first mark that of the shard.
void enter_shard(SlotRange shard, WalkPosition* position) {
  WalkPosition::Mark own{shard.end, first_name_in(shard, *position)};
  std::erase_if(position->marks, [shard](const auto& mark) { return mark.end_slot <= shard.end; });
  position->marks.insert(position->marks.begin(), std::move(own));
  position->slot = shard.begin;
}

// `next` becomes the name at which the shard continues.
WalkProgress visit_records(const RecordWalk& walk, const RecordPage& page, std::string* next) {
  for (const ScanItem& item : page.items) {
    const std::string_view key = text_of(item.key);
    const std::string_view name = key.substr(std::min(key.size(), walk.prefix.size()));
    std::optional<std::string> wanted = walk.seek ? walk.seek(name) : std::string(name);
    if (!wanted) return WalkProgress::shard_ended;
    *next = std::move(*wanted);
    if (*next != name) continue;
    if (!walk.visit(name, item.value, page.time)) return WalkProgress::page_full;
    next->push_back('\0');
  }
  return page.more ? WalkProgress::shard_has_more : WalkProgress::shard_ended;
}

}  // namespace

std::string shard_failure_message(uint32_t group, KvCode code, const char* message) {
  return "shard " + std::to_string(group - group_of_shard(0)) + ": " +
         (*message != '\0' ? message : usual_message(code));
}

// Each round reads the first page of several shards. Their number doubles while each shard fits in
// one page, so that many empty shards take few rounds and full ones waste few reads.
Async<WalkEnd> walk_records(Router* router, RecordWalk walk) {
  InternalCalls* calls = router->calls();
  const std::string end = behind_prefix(walk.prefix);
  WalkPosition position = walk.start;
  size_t width = 1;
  bool may_pause = false;  // not before the first read, or before one that a split makes it repeat
  while (true) {
    const auto shards = shards_to_walk(router->map(), walk, position.slot, width);
    if (shards.empty()) co_return WalkEnd();
    if (may_pause && calls->now_ns() >= walk.pause_ns) {
      enter_shard(shards.front().slots, &position);
      co_return WalkEnd{KvCode::ok, "", position};
    }
    if (calls->stopping()) co_return WalkEnd{KvCode::starting, usual_message(KvCode::starting), {}};
    std::vector<Async<ShardReply>> reads;
    for (const WalkedShard& shard : shards) {
      const std::string start = walk.prefix + first_name_in(shard.slots, position);
      const Buffer scan = encode_record_scan({view_of(start), view_of(end)});
      reads.push_back(
          calls->ask_shard({OperationKind::records, shard.group, scan, walk.deadline_ns}));
    }
    const std::vector<ShardReply> replies = co_await when_all(std::move(reads));
    width = std::min(2 * width, kMaxShardsPerRound);
    for (size_t i = 0; i < shards.size(); ++i) {
      const Operation& reply = *replies[i];
      may_pause = reply.code != kMoved;
      if (reply.code == kMoved) break;
      RecordPage page;
      if (reply.code != KvCode::ok || !decode_record_page(reply.value.view(), &page)) {
        const KvCode code = reply.code == KvCode::ok ? KvCode::internal : reply.code;
        co_return WalkEnd{code, shard_failure_message(shards[i].group, code, reply.message), {}};
      }
      enter_shard(shards[i].slots, &position);
      const WalkProgress progress = visit_records(walk, page, &position.marks.front().name);
      if (progress == WalkProgress::page_full) co_return WalkEnd{KvCode::ok, "", position};
      if (progress == WalkProgress::shard_has_more) {
        width = 1;
        break;
      }
      position.slot = shards[i].slots.end;
    }
  }
}

}  // namespace grey::kv
