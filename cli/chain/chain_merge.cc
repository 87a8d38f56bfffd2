#include "chain/chain_merge.h"

#include <utility>

#include "chain/byte_views.h"
#include "failure.h"

namespace greyctl {
namespace {

constexpr uint64_t kMergedPartBytes = 512 << 10;
constexpr uint32_t kMergedPartItems = 16384;

[[noreturn]] void refuse_chain(const std::string& why) {
  throw Failure(kFailed, "cannot assemble the restore point: " + why);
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
  if (point_ && (point_->cluster_id != heading.cluster_id || point_->shards != heading.shards)) {
    refuse_chain("its files are from different clusters");
  }
  const grey::backup::Link& link = *heading.link;
  link.is_base ? begin_base(heading, link) : begin_increment(heading, link);
  return true;
}

void ChainMerge::begin_increment(const grey::backup::Heading& heading,
                                 const grey::backup::Link& link) {
  if (point_ && link.follows != point_->id) refuse_chain("an increment is missing or out of order");
  std::vector<grey::backup::LinkShard> covered = link.shards;
  for (size_t shard = 0; shard < covered_.size(); ++shard) {
    if (covered[shard].after != covered_[shard].through) {
      refuse_chain("changes of shard " + std::to_string(shard) + " are missing");
    }
    covered[shard].after = covered_[shard].after;
  }
  covered_ = std::move(covered);
  point_.emplace(heading).link.reset();
}

// A change holds a key's whole state, so applying those from before the base again does no harm.
void ChainMerge::begin_base(const grey::backup::Heading& heading, const grey::backup::Link& link) {
  for (size_t shard = 0; shard < covered_.size(); ++shard) {
    const uint64_t base = link.shards[shard].through;
    if (base < covered_[shard].after) {
      refuse_chain("changes of shard " + std::to_string(shard) +
                   " after the full backup are missing");
    }
    if (base > covered_[shard].through) refuse_chain("it is older than its full backup");
  }
  if (!point_) {
    covered_ = link.shards;
    point_.emplace(heading).link.reset();
  }
  has_base_ = true;
  changes_.finish();
  output_(writer_.begin(*point_));
}

bool ChainMerge::part(grey::ByteView packed) {
  if (!grey::backup::unpack_part(packed, &part_)) refuse_chain("a data block is corrupt");
  for (const grey::backup::Item& item : part_.items) {
    if (!has_base_) {
      changes_.add(part_.shard, item);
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
  const uint64_t now_ms = covered_[shard].time_ms;
  if ((item.ttl_ms & grey::backup::kLeasedItem) != 0) {
    item.ttl_ms &= ~grey::backup::kLeasedItem;
  } else if (item.ttl_ms != 0) {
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
