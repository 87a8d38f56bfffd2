#include "grey/backup/part.h"

#include <zstd.h>

#include "blocks.h"
#include "grey/glue/wire.h"

namespace grey::backup {
namespace {

// Fast: what a backup costs the cluster is processor time, and values are often compressed already.
constexpr int kLevel = 1;

}  // namespace

void PartBuilder::add(const Item& item) {
  WireWriter writer(&raw_);
  writer.bytes(item.key);
  writer.number(item.revision);
  writer.number(item.ttl_ms);
  writer.bytes(item.value);
  ++items_;
  bytes_ += item.key.size + item.value.size;
}

std::optional<std::string> PartBuilder::pack(uint32_t shard) const {
  std::string out;
  WireWriter writer(&out);
  writer.number(shard);
  writer.number(items_);
  writer.number(bytes_);
  writer.number(static_cast<uint32_t>(raw_.size()));
  const size_t head = out.size();
  out.resize(head + ZSTD_compressBound(raw_.size()));
  const size_t size =
      ZSTD_compress(out.data() + head, out.size() - head, raw_.data(), raw_.size(), kLevel);
  if (ZSTD_isError(size)) return std::nullopt;
  out.resize(head + size);
  return out;
}

bool read_part_head(ByteView packed, uint32_t* shard, Totals* totals) {
  WireReader head(packed);
  *shard = head.number<uint32_t>();
  totals->items = head.number<uint32_t>();
  totals->bytes = head.number<uint64_t>();
  return head.ok();
}

void renumber_part(uint32_t shard, std::string* packed) {
  std::string number;
  WireWriter(&number).number(shard);
  packed->replace(0, number.size(), number);
}

bool unpack_part(ByteView packed, Part* out) {
  Totals totals;
  out->items.clear();
  if (!read_part_head(packed, &out->shard, &totals)) return false;
  WireReader head(packed);
  head.raw(kPartHeadBytes);
  const auto size = head.number<uint32_t>();
  const ByteView compressed = head.rest();
  if (!head.ok() || size > kMaxBodyBytes) return false;
  // Before memory is taken for it.
  if (ZSTD_getFrameContentSize(compressed.data, compressed.size) != size) return false;
  out->raw.resize(size);
  if (ZSTD_decompress(out->raw.data(), size, compressed.data, compressed.size) != size) {
    return false;
  }
  WireReader reader(view_of(out->raw));
  for (uint64_t i = 0; i < totals.items && reader.ok(); ++i) {
    Item item;
    item.key = reader.bytes();
    item.revision = reader.number<uint64_t>();
    item.ttl_ms = reader.number<uint64_t>();
    item.value = reader.bytes();
    if (reader.ok()) out->items.push_back(item);
  }
  return reader.done();
}

}  // namespace grey::backup
