#include "grey/backup/writer.h"

#include "blocks.h"
#include "grey/glue/crc32c.h"
#include "grey/glue/wire.h"

namespace grey::backup {
namespace {

void write_totals(const Totals& totals, WireWriter<>* writer) {
  writer->number<uint64_t>(totals.items);
  writer->number<uint64_t>(totals.bytes);
}

void write_staleness(const Staleness& staleness, WireWriter<>* writer) {
  for (const ShardSource& source : staleness.shards) {
    writer->text(source.node);
    writer->number(source.last_entry_ms);
    writer->number(source.unconfirmed_entries);
  }
  for (const auto* nodes : {&staleness.unreachable, &staleness.unreadable}) {
    writer->number(static_cast<uint16_t>(nodes->size()));
    for (const std::string& node : *nodes) writer->text(node);
  }
}

void write_partial_transactions(const Staleness& staleness, WireWriter<>* writer) {
  writer->number(staleness.partial_count);
  writer->number(static_cast<uint8_t>(staleness.partial.size()));
  for (const PartialTransaction& transaction : staleness.partial) {
    writer->text(transaction.id);
    writer->number(transaction.shard);
    writer->text(transaction.key);
  }
}

void write_link(const Link& link, WireWriter<>* writer) {
  writer->number(static_cast<uint8_t>(link.is_base));
  writer->raw({link.follows.data(), link.follows.size()});
  for (const LinkShard& shard : link.shards) {
    writer->number(shard.after);
    writer->number(shard.through);
    writer->number(shard.time_ms);
    writer->number(shard.first_slot);
  }
}

}  // namespace

std::string Writer::head(BlockType type, ByteView body) {
  std::string out;
  WireWriter writer(&out);
  writer.number(static_cast<uint8_t>(type));
  writer.number(static_cast<uint32_t>(body.size));
  checksum_ = crc32c(body, crc32c(view_of(out), checksum_));
  writer.number(checksum_);
  return out;
}

std::string Writer::begin(const Heading& heading) {
  std::string preamble(kMagic, sizeof(kMagic));
  const bool numbered = heading.stale && !heading.stale->numbers.empty();
  const bool extended = numbered || !heading.access_rules.empty() ||
                        (heading.stale && heading.stale->partial_count != 0);
  uint32_t version = heading.stale ? kStaleBackupVersion : kBackupVersion;
  if (extended) version = numbered ? kNumberedBackupVersion : kRulesBackupVersion;
  WireWriter(&preamble).number(heading.link ? kLinkBackupVersion : version);
  checksum_ = crc32c(view_of(preamble));
  std::string body;
  WireWriter writer(&body);
  writer.raw({heading.id.data(), heading.id.size()});
  writer.raw({heading.cluster_id.data(), heading.cluster_id.size()});
  writer.number(heading.taken_ms);
  writer.text(heading.version + (heading.has_short_revisions ? kShortRevisionsSuffix : ""));
  writer.number(heading.shards);
  writer.number(heading.replication_factor);
  writer.number(heading.write_quorum);
  writer.number(heading.read_quorum);
  writer.number(heading.highest_index);
  writer.number(heading.held_us);
  if (heading.link) {
    writer.text(heading.access_rules);
    write_link(*heading.link, &writer);
  } else if (extended) {
    writer.text(heading.access_rules);
    writer.number(static_cast<uint8_t>(heading.stale.has_value()));
  }
  if (heading.stale) write_staleness(*heading.stale, &writer);
  if (heading.stale && extended) write_partial_transactions(*heading.stale, &writer);
  for (size_t i = 0; numbered && i < heading.shards; ++i) writer.number(heading.stale->numbers[i]);
  return preamble + head(BlockType::heading, view_of(body)) + body;
}

std::string Writer::part(ByteView packed) {
  return head(BlockType::part, packed);
}

std::string Writer::end_of_shard(uint32_t shard, const Totals& totals) {
  std::string body;
  WireWriter writer(&body);
  writer.number(shard);
  write_totals(totals, &writer);
  return head(BlockType::end_of_shard, view_of(body)) + body;
}

std::string Writer::end(const Totals& totals) {
  std::string body;
  WireWriter writer(&body);
  write_totals(totals, &writer);
  return head(BlockType::end, view_of(body)) + body;
}

}  // namespace grey::backup
