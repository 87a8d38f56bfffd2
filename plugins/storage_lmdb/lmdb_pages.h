// LMDB's file format, version 1, as of liblmdb 0.9 on machines of 64 bits and little-endian: read
// with every bound checked. See docs/formats/lmdb-keys.md, "The file".
#ifndef GREY_PLUGINS_STORAGE_LMDB_LMDB_PAGES_H_
#define GREY_PLUGINS_STORAGE_LMDB_LMDB_PAGES_H_

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "grey/bytes.h"

namespace grey::lmdb {

inline constexpr uint64_t kPageHeaderBytes = 16;
inline constexpr uint64_t kMetaBytes = 152;  // the used part of a meta page
inline constexpr uint64_t kNoPage = UINT64_MAX;

// One of the two trees of a file: that of free pages, that of the data.
struct TreeRoot {
  uint16_t flags = 0;
  uint16_t depth = 0;
  uint64_t branch_pages = 0;
  uint64_t leaf_pages = 0;
  uint64_t overflow_pages = 0;
  uint64_t entries = 0;
  uint64_t root = kNoPage;
};

// What stands in each of the first two pages; the younger one counts.
struct MetaPage {
  uint32_t page_bytes = 0;
  uint64_t last_page = 0;
  uint64_t transaction = 0;
  TreeRoot free;
  TreeRoot data;
};

enum PageFlag : uint16_t { kBranchPage = 1, kLeafPage = 2, kOverflowPage = 4, kMetaPage = 8 };

struct PageHeader {
  uint64_t number = 0;
  uint16_t flags = 0;
  uint16_t lower = 0;           // the end of the list of nodes
  uint16_t upper = 0;           // the beginning of the nodes
  uint32_t overflow_pages = 0;  // of a value that has pages of its own
};

// An entry of a leaf, or a branch's way to another page.
struct Node {
  std::string_view key;
  uint64_t child = kNoPage;   // of a branch, or where a large value begins
  uint64_t value_bytes = 0;   // of a leaf
  std::string_view value;     // when it stands in the leaf
  uint64_t stored_bytes = 0;  // what it occupies in its page
  bool is_large = false;
};

PageHeader read_header(ByteView page);
// Nothing when it is no meta page that liblmdb 0.9 would read.
std::optional<MetaPage> read_meta(ByteView page);
bool has_valid_extents(const PageHeader& header, uint64_t page_bytes);
// These two need a header with valid extents. Nothing when the node leaves the page.
inline size_t node_count(const PageHeader& header) {
  return (header.lower - kPageHeaderBytes) / 2;
}
std::optional<Node> read_node(ByteView page, const PageHeader& header, size_t index);
// Nothing when one of them leaves the page or is missing: LMDB leaves no space between nodes.
std::optional<std::vector<Node>> read_nodes(ByteView page, const PageHeader& header);

}  // namespace grey::lmdb

#endif  // GREY_PLUGINS_STORAGE_LMDB_LMDB_PAGES_H_
