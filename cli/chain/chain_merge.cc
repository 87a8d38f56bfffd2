#include "chain/chain_merge.h"

#include <algorithm>
#include <utility>

#include "chain/byte_views.h"
#include "failure.h"
#include "grey/backup/slots.h"

namespace greyctl {
namespace {

constexpr uint64_t kMergedPartBytes = 512 << 10;
constexpr uint32_t kMergedPartItems = 16384;

[[noreturn]] void refuse_chain(const std::string& why) {
  throw Failure(kFailed, "cannot assemble the restore point: " + why);
}

using LinkShards = std::vector<grey::backup::LinkShard>;

uint32_t shard_with_slot(const LinkShards& shards, uint32_t slot) {
  const auto next =
      std::ranges::upper_bound(shards, slot, {}, &grey::backup::LinkShard::first_slot);
  return static_cast<uint32_t>(next - shards.begin() - 1);
}

uint32_t shard_with_key(const LinkShards& shards, grey::ByteView key) {
  return shard_with_slot(shards, grey::backup::key_slot(key));
}

bool have_same_slots(const LinkShards& one, const LinkShards& other) {
  constexpr auto kFirstSlot = &grey::backup::LinkShard::first_slot;
  return std::ranges::equal(one, other, {}, kFirstSlot, kFirstSlot);
}

// Calls `visit` with every two shards that share slots, and the first of those slots.
template <typename Visit>
void for_each_overlap(const LinkShards& one, const LinkShards& other, Visit visit) {
  for (const LinkShards* shards : {&one, &other}) {
    for (const grey::backup::LinkShard& shard : *shards) {
      const uint32_t slot = shard.first_slot;
      visit(one[shard_with_slot(one, slot)], other[shard_with_slot(other, slot)], slot);
    }
  }
}

std::string changes_text(uint32_t slot) {
  return "changes of the shard with slot " + std::to_string(slot);
}

}  // namespace

ChainMerge::ChainMerge(const ScratchFactory& make_scratch, Output output, size_t memory_bytes)
    : output_(std::move(output)), changes_(make_scratch, memory_bytes) {}

void ChainMerge::feed(std::string_view bytes) {
  if (!reader_.feed(to_view(bytes))) refuse_chain("one of its files " + reader_.error());
}

void ChainMerge::end_file() {
  if (!reader_.finish()) refuse_chain("one of its files " + reader_.error());
  reader_ = grey::backup::Reader(this, grey::backup::Accept::links);
}

bool ChainMerge::heading(const grey::backup::Heading& heading) {
  if (!heading.link) refuse_chain("one of its files is not part of a continuous backup");
  if (has_base_) refuse_chain("a file follows its full backup");
  if (point_ && point_->cluster_id != heading.cluster_id) {
    refuse_chain("its files are from different clusters");
  }
  const grey::backup::Link& link = *heading.link;
  link.is_base ? begin_base(heading, link) : begin_increment(heading, link);
  return true;
}

void ChainMerge::begin_increment(const grey::backup::Heading& heading,
                                 const grey::backup::Link& link) {
  if (point_ && link.follows != point_->id) refuse_chain("an increment is missing or out of order");
  LinkShards covered = link.shards;
  if (point_) {
    // Children continue their parent's revisions.
    for_each_overlap(covered_, covered, [](const auto& earlier, const auto& later, uint32_t slot) {
      if (later.after != earlier.through) refuse_chain(changes_text(slot) + " are missing");
    });
    for (grey::backup::LinkShard& shard : covered) {
      shard.after = covered_[shard_with_slot(covered_, shard.first_slot)].after;
    }
  } else {
    grouping_ = link.shards;
  }
  is_grouped_ = have_same_slots(grouping_, link.shards);
  covered_ = std::move(covered);
  point_.emplace(heading).link.reset();
}

// A change holds a key's whole state, so applying those from before the base again does no harm.
void ChainMerge::begin_base(const grey::backup::Heading& heading, const grey::backup::Link& link) {
  if (!point_) {
    grouping_ = covered_ = link.shards;
    point_.emplace(heading).link.reset();
  }
  for_each_overlap(covered_, link.shards, [](const auto& covered, const auto& base, uint32_t slot) {
    if (base.through < covered.after) {
      refuse_chain(changes_text(slot) + " after the full backup are missing");
    }
    if (base.through > covered.through) refuse_chain("it is older than its full backup");
  });
  if (!have_same_slots(grouping_, link.shards)) {
    changes_.regroup(
        [&](std::string_view key) { return shard_with_key(link.shards, to_view(key)); });
  }
  point_->shards = heading.shards;
  has_base_ = true;
  changes_.finish();
  output_(writer_.begin(*point_));
}

bool ChainMerge::part(grey::ByteView packed) {
  if (!grey::backup::unpack_part(packed, &part_)) refuse_chain("a data block is corrupt");
  for (const grey::backup::Item& item : part_.items) {
    if (!has_base_) {
      changes_.add(is_grouped_ ? part_.shard : shard_with_key(grouping_, item.key), item);
    } else if (!write_changes_below(part_.shard, to_text(item.key))) {
      write(part_.shard, item);
    }
  }
  if (has_base_) flush(part_.shard);
  return true;
}

bool ChainMerge::end_of_shard(uint32_t shard, const grey::backup::Totals& /*totals*/) {
  if (!has_base_) return true;
  write_changes_below(shard, std::nullopt);
  flush(shard);
  output_(writer_.end_of_shard(shard, open_shard(shard).totals));
  open_shards_.erase(shard);
  return true;
}

bool ChainMerge::end(const grey::backup::Totals& /*totals*/) {
  if (has_base_) output_(writer_.end(totals_));
  return true;
}

ChainMerge::Shard& ChainMerge::open_shard(uint32_t shard) {
  const auto found = open_shards_.find(shard);
  if (found != open_shards_.end()) return found->second;
  return open_shards_.emplace(shard, Shard{changes_.read(shard)}).first->second;
}

bool ChainMerge::write_changes_below(uint32_t shard, std::optional<std::string_view> key) {
  LatestChanges::Cursor& changes = open_shard(shard).changes;
  for (; changes.key() && (!key || changes.key() < key); changes.pop()) {
    write(shard, changes.item(&value_));
  }
  return key && changes.key() == key;
}

// A lease may have been renewed any number of times, so its keys do not age.
void ChainMerge::write(uint32_t shard, grey::backup::Item item) {
  if (item.revision == grey::backup::kDeletedRevision) return;
  if ((item.ttl_ms & grey::backup::kLeasedItem) != 0) {
    item.ttl_ms &= ~grey::backup::kLeasedItem;
  } else if (item.ttl_ms != 0) {
    const uint64_t now_ms = covered_[shard_with_key(covered_, item.key)].time_ms;
    if (item.ttl_ms <= now_ms) return;
    item.ttl_ms -= now_ms;
  }
  builder_.add(item);
  if (builder_.bytes() >= kMergedPartBytes || builder_.items() >= kMergedPartItems) flush(shard);
}

void ChainMerge::flush(uint32_t shard) {
  if (builder_.items() == 0) return;
  const std::optional<std::string> packed = builder_.pack(shard);
  if (!packed) refuse_chain("there is too little memory to compress it");
  output_(writer_.part(to_view(*packed)));
  output_(*packed);
  for (grey::backup::Totals* totals : {&open_shard(shard).totals, &totals_}) {
    totals->items += builder_.items();
    totals->bytes += builder_.bytes();
  }
  builder_ = {};
}

}  // namespace greyctl
