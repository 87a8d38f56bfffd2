// One committed state of the mapped file, and checked access to its pages. liblmdb trusts every
// byte, so the engine reads without it and lets it write only where these checks have passed.
#ifndef GREY_PLUGINS_STORAGE_LMDB_LMDB_STATE_H_
#define GREY_PLUGINS_STORAGE_LMDB_LMDB_STATE_H_

#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "lmdb_pages.h"

namespace grey::lmdb {

// Taken right after a commit, so later corruption of the meta pages or the free list is detectable
// and loses nothing.
struct FileState {
  // The newest state in `map`. Null if the meta pages or the free list are corrupt.
  static std::shared_ptr<const FileState> load(ByteView map);

  bool in_use(uint64_t page) const { return page >= 2 && page <= meta.last_page && !is_free[page]; }
  ByteView page(uint64_t number) const {
    return {map.data + number * meta.page_bytes, meta.page_bytes};
  }
  // The stored bytes of a leaf entry. Nothing if its overflow pages are implausible.
  std::optional<std::string_view> value_of(const Node& node) const;

  ByteView map{nullptr, 0};
  MetaPage meta;
  std::vector<bool> is_free;
  uint64_t free_pages = 0;
  uint32_t checksum = 0;  // of the meta pages and the free list
};

// A branch or leaf page. Every access stays within the page, whatever it contains.
class TreePage {
 public:
  // These return nothing if the header is not that of the expected page.
  static std::optional<TreePage> root(const FileState& state, const TreeRoot& tree);
  std::optional<TreePage> child(size_t index) const;

  uint64_t number() const { return header_.number; }
  bool is_leaf() const { return levels_ == 1; }
  // The same page, reached through the same entry of its parent.
  bool is_same(const TreePage& other) const {
    return number() == other.number() && low_.data() == other.low_.data();
  }
  size_t size() const { return node_count(header_); }
  std::optional<Node> node(size_t index) const {
    return read_node(state_->page(number()), header_, index);
  }
  // Of a leaf, the first entry at or after `key`. Of a branch, the child that covers `key`.
  size_t search(std::string_view key) const;
  bool covers(std::string_view key) const { return key >= low_ && (high_.empty() || key < high_); }
  // Whether no entry is missing and the keys ascend within the range that the parents assign.
  bool is_sound() const;

 private:
  static std::optional<TreePage> open(const FileState& state, uint64_t number, uint16_t levels);
  std::string_view key_at(size_t index) const { return node(index).value_or(Node()).key; }

  const FileState* state_ = nullptr;
  PageHeader header_;
  uint16_t levels_ = 0;
  std::string_view low_;   // inclusive
  std::string_view high_;  // exclusive; empty if there is no limit
};

}  // namespace grey::lmdb

#endif  // GREY_PLUGINS_STORAGE_LMDB_LMDB_STATE_H_
