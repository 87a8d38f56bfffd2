#include "lmdb_pages.h"

#include <bit>
#include <cstring>

#include "grey/glue/wire.h"

namespace grey::lmdb {
namespace {

constexpr uint32_t kMagic = 0xBEEFC0DE;
constexpr uint32_t kFileFormat = 1;
constexpr uint64_t kNodeHeaderBytes = 8;
constexpr uint16_t kLargeValue = 1;  // the only flag of a node in a database without duplicates

TreeRoot read_root(WireReader& reader, uint32_t* pad) {
  TreeRoot root;
  *pad = reader.number<uint32_t>();
  root.flags = reader.number<uint16_t>();
  root.depth = reader.number<uint16_t>();
  root.branch_pages = reader.number<uint64_t>();
  root.leaf_pages = reader.number<uint64_t>();
  root.overflow_pages = reader.number<uint64_t>();
  root.entries = reader.number<uint64_t>();
  root.root = reader.number<uint64_t>();
  return root;
}

bool is_plausible(const MetaPage& meta, uint64_t page_number) {
  constexpr uint16_t kIntegerKeys = 8;
  constexpr uint16_t kDeepestTree = 32;  // the size of liblmdb's cursor stack
  // Commits alternate between the two pages. A new file has transaction 0 in both.
  return (meta.transaction == 0 || meta.transaction % 2 == page_number) &&
         std::has_single_bit(meta.page_bytes) && meta.page_bytes >= 4096 &&
         meta.page_bytes <= 65536 && meta.last_page >= 1 && meta.data.flags == 0 &&
         meta.free.flags == kIntegerKeys && meta.data.depth <= kDeepestTree &&
         meta.free.depth <= kDeepestTree;
}

template <typename Number>
uint64_t number_at(ByteView page, uint64_t offset) {
  Number number = 0;
  std::memcpy(&number, page.data + offset, sizeof(number));
  return number;
}

}  // namespace

PageHeader read_header(ByteView page) {
  WireReader reader(page);
  PageHeader header;
  header.number = reader.number<uint64_t>();
  reader.number<uint16_t>();
  header.flags = reader.number<uint16_t>();
  header.lower = reader.number<uint16_t>();
  header.upper = reader.number<uint16_t>();
  header.overflow_pages = uint32_t{header.upper} << 16 | header.lower;
  return header;
}

std::optional<MetaPage> read_meta(ByteView page) {
  WireReader reader(page);
  reader.raw(kPageHeaderBytes);
  if ((read_header(page).flags & kMetaPage) == 0) return std::nullopt;
  if (reader.number<uint32_t>() != kMagic) return std::nullopt;
  if (reader.number<uint32_t>() != kFileFormat) return std::nullopt;
  reader.number<uint64_t>();  // address of a fixed map
  reader.number<uint64_t>();  // size of the map
  MetaPage meta;
  uint32_t ignored = 0;
  meta.free = read_root(reader, &meta.page_bytes);
  meta.data = read_root(reader, &ignored);
  meta.last_page = reader.number<uint64_t>();
  meta.transaction = reader.number<uint64_t>();
  if (!reader.ok() || !is_plausible(meta, read_header(page).number)) return std::nullopt;
  return meta;
}

bool has_valid_extents(const PageHeader& header, uint64_t page_bytes) {
  return header.lower >= kPageHeaderBytes && header.lower % 2 == 0 &&
         header.lower <= header.upper && header.upper <= page_bytes;
}

std::optional<Node> read_node(ByteView page, const PageHeader& header, size_t index) {
  const uint64_t offset = number_at<uint16_t>(page, kPageHeaderBytes + 2 * index);
  const uint64_t key_offset = offset + kNodeHeaderBytes;
  if (offset < header.upper || key_offset > page.size) return std::nullopt;
  const uint64_t low = number_at<uint32_t>(page, offset);
  const uint64_t flags = number_at<uint16_t>(page, offset + 4);
  const uint64_t key_end = key_offset + number_at<uint16_t>(page, offset + 6);
  const bool leaf = (header.flags & kLeafPage) != 0;
  Node node;
  node.is_large = leaf && flags == kLargeValue;
  node.value_bytes = leaf ? low : 0;
  const uint64_t end = key_end + (node.is_large ? sizeof(node.child) : node.value_bytes);
  if (end > page.size || (leaf && flags > kLargeValue)) return std::nullopt;
  node.key = grey::text_of(ByteView{page.data + key_offset, key_end - key_offset});
  node.stored_bytes = (end - offset + 1) / 2 * 2;
  if (!leaf) {
    node.child = low | flags << 32;
  } else if (node.is_large) {
    node.child = number_at<uint64_t>(page, key_end);
  } else {
    node.value = grey::text_of(ByteView{page.data + key_end, node.value_bytes});
  }
  return node;
}

std::optional<std::vector<Node>> read_nodes(ByteView page, const PageHeader& header) {
  if (!has_valid_extents(header, page.size)) return std::nullopt;
  std::vector<Node> nodes;
  uint64_t end = header.upper;
  for (size_t i = 0; i < node_count(header); ++i) {
    const std::optional<Node> node = read_node(page, header, i);
    if (!node) return std::nullopt;
    end += node->stored_bytes;
    nodes.push_back(*node);
  }
  if (end != page.size) return std::nullopt;
  return nodes;
}

}  // namespace grey::lmdb
