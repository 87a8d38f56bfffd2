#include "grey/backup/reader.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "blocks.h"
#include "grey/backup/part.h"
#include "grey/backup/slots.h"
#include "grey/glue/crc32c.h"
#include "grey/glue/wire.h"

namespace grey::backup {
namespace {

void read_id(WireReader* reader, Id* out) {
  const ByteView bytes = reader->raw(out->size());
  if (reader->ok()) std::copy_n(bytes.data, bytes.size, out->begin());
}

Totals read_totals(WireReader* reader) {
  Totals totals;
  totals.items = reader->number<uint64_t>();
  totals.bytes = reader->number<uint64_t>();
  return totals;
}

Staleness read_staleness(WireReader* reader, uint32_t shards) {
  Staleness staleness;
  staleness.shards.resize(shards);
  for (ShardSource& source : staleness.shards) {
    source.node = reader->text();
    source.last_entry_ms = reader->number<uint64_t>();
    source.unconfirmed_entries = reader->number<uint64_t>();
  }
  for (auto* nodes : {&staleness.unreachable, &staleness.unreadable}) {
    for (auto left = reader->number<uint16_t>(); left != 0 && reader->ok(); --left) {
      nodes->emplace_back(reader->text());
    }
  }
  return staleness;
}

void read_partial_transactions(WireReader* reader, Staleness* staleness) {
  staleness->partial_count = reader->number<uint64_t>();
  const auto listed = reader->number<uint8_t>();
  if (listed > staleness->partial_count) return reader->spoil();
  staleness->partial.resize(listed);
  for (PartialTransaction& transaction : staleness->partial) {
    transaction.id = reader->text();
    transaction.shard = reader->number<uint32_t>();
    transaction.key = reader->text();
  }
}

Link read_link(WireReader* reader, uint32_t shards) {
  Link link;
  const auto is_base = reader->number<uint8_t>();
  if (is_base > 1) reader->spoil();
  link.is_base = is_base != 0;
  read_id(reader, &link.follows);
  while (link.shards.size() < shards && reader->ok()) {
    const LinkShard shard{reader->number<uint64_t>(), reader->number<uint64_t>(),
                          reader->number<uint64_t>(), reader->number<uint32_t>()};
    const bool ascends = link.shards.empty() ? shard.first_slot == 0
                                             : shard.first_slot > link.shards.back().first_slot;
    if (shard.after > shard.through || !ascends || shard.first_slot >= kSlotCount) reader->spoil();
    link.shards.push_back(shard);
  }
  return link;
}

void add(Totals* to, const Totals& totals) {
  to->items += totals.items;
  to->bytes += totals.bytes;
}

}  // namespace

Reader::Reader(ReaderHandler* handler) : Reader(handler, Accept::backups) {}

Reader::Reader(ReaderHandler* handler, Accept accept)
    : handler_(handler), accept_(accept), wanted_(kPreambleBytes) {}

bool Reader::feed(ByteView bytes) {
  while (bytes.size != 0 && !failed_) {
    if (ended_) return fail("has trailing data at byte " + std::to_string(position_));
    const uint64_t taken = std::min(bytes.size, wanted_ - held_.size());
    held_.append(text_of(ByteView{bytes.data, taken}));
    bytes = {bytes.data + taken, bytes.size - taken};
    if (held_.size() == wanted_ && !advance()) failed_ = true;
  }
  return !failed_;
}

bool Reader::finish() {
  if (failed_ || ended_) return !failed_;
  const std::string at = std::to_string(position_ + held_.size());
  return fail(stage_ == Stage::preamble
                  ? "is not a Grey Distributed backup: it has only " + at + " bytes"
                  : "is truncated at byte " + at);
}

void Reader::want(Stage stage, uint64_t bytes) {
  position_ += held_.size();
  held_.clear();
  stage_ = stage;
  wanted_ = bytes;
}

bool Reader::advance() {
  switch (stage_) {
    case Stage::preamble:
      return read_preamble();
    case Stage::head:
      return read_head();
    case Stage::body:
      return read_body();
  }
  return false;
}

bool Reader::read_preamble() {
  if (std::memcmp(held_.data(), kMagic, sizeof(kMagic)) != 0) {
    return fail("is not a Grey Distributed backup");
  }
  WireReader reader(view_of(std::string_view(held_).substr(sizeof(kMagic))));
  version_ = reader.number<uint32_t>();
  if (version_ < kBackupVersion || version_ > kNumberedBackupVersion) {
    return fail("has format " + std::to_string(version_) + "; this version reads up to format " +
                std::to_string(kNumberedBackupVersion) + "; use a newer greyctl");
  }
  if (version_ == kLinkBackupVersion && accept_ != Accept::links) {
    return fail("is one part of a continuous backup; get a whole one with greyctl backup fetch");
  }
  checksum_ = crc32c(view_of(held_));
  want(Stage::head, kBlockHeadBytes);
  return true;
}

bool Reader::read_head() {
  WireReader reader(view_of(held_));
  type_ = reader.number<uint8_t>();
  const auto size = reader.number<uint32_t>();
  expected_ = reader.number<uint32_t>();
  if (size > kMaxBodyBytes) return damaged("invalid block size");
  checksum_ = crc32c(view_of(std::string_view(held_).substr(0, kBlockHeadBytes - 4)), checksum_);
  want(Stage::body, size);
  return size != 0 || read_body();
}

bool Reader::read_body() {
  const ByteView body = view_of(held_);
  checksum_ = crc32c(body, checksum_);
  if (checksum_ != expected_) return damaged("checksum mismatch");
  const bool is_heading = type_ == static_cast<uint8_t>(BlockType::heading);
  if (is_heading == begun_) return damaged("missing or duplicate header");
  bool good = false;
  switch (static_cast<BlockType>(type_)) {
    case BlockType::heading:
      good = read_heading(body);
      break;
    case BlockType::part:
      good = read_part(body);
      break;
    case BlockType::end_of_shard:
      good = read_end_of_shard(body);
      break;
    case BlockType::end:
      good = read_end(body);
      break;
    default:
      return damaged("unknown block type");
  }
  if (good) want(Stage::head, kBlockHeadBytes);
  return good;
}

bool Reader::read_heading(ByteView body) {
  WireReader reader(body);
  Heading heading;
  read_id(&reader, &heading.id);
  read_id(&reader, &heading.cluster_id);
  heading.taken_ms = reader.number<uint64_t>();
  heading.version = std::string(reader.text());
  heading.has_short_revisions = heading.version.ends_with(kShortRevisionsSuffix);
  if (heading.has_short_revisions) {
    heading.version.resize(heading.version.size() - std::strlen(kShortRevisionsSuffix));
  }
  heading.shards = reader.number<uint32_t>();
  heading.replication_factor = reader.number<uint32_t>();
  heading.write_quorum = reader.number<uint32_t>();
  heading.read_quorum = reader.number<uint32_t>();
  heading.highest_index = reader.number<uint64_t>();
  heading.held_us = reader.number<uint64_t>();
  bool stale = version_ == kStaleBackupVersion;
  const bool numbered = version_ == kNumberedBackupVersion;
  if (version_ == kRulesBackupVersion || numbered) {
    heading.access_rules = reader.text();
    stale = reader.number<uint8_t>() != 0;
  }
  if (stale) heading.stale = read_staleness(&reader, std::min(heading.shards, kMaxShards));
  if (version_ == kRulesBackupVersion) {
    if (stale) read_partial_transactions(&reader, &*heading.stale);
    const bool has_partial = stale && heading.stale->partial_count != 0;
    if (heading.access_rules.empty() && !has_partial) reader.spoil();
  }
  if (numbered && !stale) reader.spoil();
  if (numbered && stale) {
    read_partial_transactions(&reader, &*heading.stale);
    heading.stale->numbers.resize(heading.stale->shards.size());
    for (uint32_t& number : heading.stale->numbers) number = reader.number<uint32_t>();
  }
  if (version_ == kLinkBackupVersion) {
    heading.access_rules = reader.text();
    heading.link = read_link(&reader, std::min(heading.shards, kMaxShards));
  }
  if (!reader.done() || heading.shards == 0 || heading.shards > kMaxShards) {
    return damaged("invalid header");
  }
  for (uint32_t shard = 0; shard < heading.shards; ++shard) shards_[shard];
  begun_ = true;
  return handler_->heading(heading);
}

bool Reader::read_part(ByteView body) {
  uint32_t number = 0;
  Totals totals;
  if (!read_part_head(body, &number, &totals)) return damaged("truncated data block");
  const auto shard = shards_.find(number);
  if (shard == shards_.end() || shard->second.ended) {
    return damaged("data block for an unknown or finished shard");
  }
  add(&shard->second.totals, totals);
  add(&totals_, totals);
  return handler_->part(body);
}

bool Reader::read_end_of_shard(ByteView body) {
  WireReader reader(body);
  const auto shard = shards_.find(reader.number<uint32_t>());
  const Totals totals = read_totals(&reader);
  const bool fits = reader.done() && shard != shards_.end() && !shard->second.ended &&
                    shard->second.totals == totals;
  if (!fits) return damaged("shard totals do not match its data");
  shard->second.ended = true;
  return handler_->end_of_shard(shard->first, totals);
}

bool Reader::read_end(ByteView body) {
  WireReader reader(body);
  const Totals totals = read_totals(&reader);
  const bool all = std::all_of(shards_.begin(), shards_.end(),
                               [](const auto& each) { return each.second.ended; });
  if (!reader.done() || !all || totals != totals_) return damaged("a shard is missing");
  ended_ = true;
  return handler_->end(totals);
}

bool Reader::fail(std::string error) {
  failed_ = true;
  error_ = std::move(error);
  return false;
}

bool Reader::damaged(const char* what) {
  return fail("is corrupt in the block at byte " + std::to_string(position_) + ": " + what);
}

}  // namespace grey::backup
