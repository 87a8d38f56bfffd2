#include "lmdb_cursor.h"

#include <algorithm>

namespace grey::lmdb {
namespace {

bool is_sound_down_to_first_leaf(std::optional<TreePage> page) {
  for (; page && page->is_sound(); page = page->child(0)) {
    if (page->is_leaf()) return true;
  }
  return false;
}

}  // namespace

// Keeps what is known about a page that is already on the path at the same place.
bool PageCursor::enter(size_t depth, const std::optional<TreePage>& page) {
  if (!page) return false;
  if (depth < path_.size() && path_[depth].page.is_same(*page)) return true;
  path_.reserve(state_.meta.data.depth);
  path_.resize(depth);
  path_.push_back({*page});
  return true;
}

int PageCursor::seek(std::string_view target) {
  if (state_.meta.data.root == kNoPage) return MDB_NOTFOUND;
  std::optional<TreePage> page = TreePage::root(state_, state_.meta.data);
  for (size_t depth = 0;; ++depth) {
    if (!enter(depth, page)) return MDB_CORRUPTED;
    Level& level = path_[depth];
    level.index = level.page.search(target);
    if (level.page.is_leaf()) break;
    page = level.page.child(level.index);
  }
  const Level& leaf = path_.back();
  if (leaf.index < leaf.page.size()) {
    const int code = load();
    if (code != 0 || key_ == target) return code;
  }
  // The target may be the true key of a corrupt predecessor.
  int code = step(false);
  if (code == MDB_NOTFOUND) return load();
  if (code == 0) code = key_ < target ? step(true) : MDB_CORRUPTED;
  return code == 0 && key_ < target ? MDB_CORRUPTED : code;
}

int PageCursor::last() {
  if (state_.meta.data.root == kNoPage) return MDB_NOTFOUND;
  return descend_to_edge(0, TreePage::root(state_, state_.meta.data), false);
}

int PageCursor::step(bool forward) {
  for (size_t depth = path_.size(); depth-- > 0;) {
    Level& level = path_[depth];
    if (!level.check()) return MDB_CORRUPTED;
    if (forward ? level.index + 1 >= level.page.size() : level.index == 0) continue;
    forward ? ++level.index : --level.index;
    if (level.page.is_leaf()) return load();
    return descend_to_edge(depth + 1, level.page.child(level.index), forward);
  }
  return MDB_NOTFOUND;
}

int PageCursor::descend_to_edge(size_t depth, std::optional<TreePage> page, bool first) {
  for (; enter(depth, page) && path_[depth].check(); ++depth) {
    Level& level = path_[depth];
    level.index = first ? 0 : level.page.size() - 1;
    if (level.page.is_leaf()) return load();
    page = level.page.child(level.index);
  }
  return MDB_CORRUPTED;
}

int PageCursor::load() {
  const std::optional<Node> node = path_.back().page.node(path_.back().index);
  if (!node) return MDB_CORRUPTED;
  const std::optional<std::string_view> stored = state_.value_of(*node);
  if (!stored || node->key.size() < kRegionBytes) return MDB_CORRUPTED;
  key_ = node->key;
  stored_ = *stored;
  ByteView ignored{nullptr, 0};
  if (read_checked(key_, stored_, 0, &ignored)) return 0;
  if (stored_ != gap_marker(key_)) return MDB_CORRUPTED;
  return space_of(key_) == space_ ? kLostKeys : 0;
}

// Checks a copy, because the mapped bytes can change after the check.
int PageCursor::value(uint64_t wanted, ByteView* value) {
  std::string_view stored = stored_;
  if (wanted > kHeadBytes) stored = value_.assign(stored_);
  return read_checked(key_, stored, wanted, value) ? 0 : MDB_CORRUPTED;
}

bool PageCursor::check_path() {
  return std::all_of(path_.begin(), path_.end(), [](Level& level) { return level.check(); });
}

// A page that becomes too empty borrows from a sibling or merges with it. For a branch that also
// takes the lowest key below the child that moves.
bool PageCursor::check_siblings() {
  for (size_t depth = 1; depth < path_.size(); ++depth) {
    if (path_[depth].siblings_sound) continue;
    const Level& parent = path_[depth - 1];
    const size_t end = std::min(parent.index + 2, parent.page.size());
    for (size_t i = std::max<size_t>(parent.index, 1) - 1; i < end; ++i) {
      if (!is_sound_down_to_first_leaf(parent.page.child(i))) return false;
    }
    path_[depth].siblings_sound = true;
  }
  return true;
}

}  // namespace grey::lmdb
