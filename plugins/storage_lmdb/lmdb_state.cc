#include "lmdb_state.h"

#include "grey/glue/crc32c.h"
#include "grey/glue/wire.h"

namespace grey::lmdb {
namespace {

bool add_free_record(const Node& record, FileState* state) {
  const std::optional<std::string_view> list = state->value_of(record);
  if (!list) return false;
  state->checksum = crc32c(view_of(*list), crc32c(view_of(record.key), state->checksum));
  WireReader reader(view_of(*list));
  for (auto count = reader.number<uint64_t>(); count != 0; --count) {
    const auto page = reader.number<uint64_t>();
    if (!reader.ok() || !state->in_use(page)) return false;
    state->is_free[page] = true;
    ++state->free_pages;
  }
  return reader.ok();
}

bool load_free_list(FileState* state) {
  if (state->meta.free.root == kNoPage) return true;
  std::vector<std::optional<TreePage>> pending{TreePage::root(*state, state->meta.free)};
  for (uint64_t visited = 0; !pending.empty(); ++visited) {
    const std::optional<TreePage> page = pending.back();
    pending.pop_back();
    if (!page || visited > state->meta.last_page) return false;
    state->checksum = crc32c(state->page(page->number()), state->checksum);
    for (size_t i = 0; i < page->size(); ++i) {
      if (!page->is_leaf()) {
        pending.push_back(page->child(i));
      } else if (const auto record = page->node(i); !record || !add_free_record(*record, state)) {
        return false;
      }
    }
  }
  return true;
}

}  // namespace

std::shared_ptr<const FileState> FileState::load(ByteView map) {
  const std::optional<MetaPage> first = read_meta(map);
  if (!first || map.size / first->page_bytes < 2) return nullptr;
  const ByteView second_bytes{map.data + first->page_bytes, kMetaBytes};
  const std::optional<MetaPage> second = read_meta(second_bytes);
  if (!second || second->page_bytes != first->page_bytes) return nullptr;
  auto state = std::make_shared<FileState>();
  state->map = map;
  state->meta = first->transaction >= second->transaction ? *first : *second;
  if (state->meta.last_page >= map.size / first->page_bytes) return nullptr;
  state->is_free.resize(state->meta.last_page + 1);
  state->checksum = crc32c(second_bytes, crc32c({map.data, kMetaBytes}));
  return load_free_list(state.get()) ? state : nullptr;
}

std::optional<std::string_view> FileState::value_of(const Node& node) const {
  if (!node.is_large) return node.value;
  if (!in_use(node.child)) return std::nullopt;
  const PageHeader header = read_header(page(node.child));
  const uint64_t needed = (kPageHeaderBytes + node.value_bytes - 1) / meta.page_bytes + 1;
  if (header.number != node.child || header.flags != kOverflowPage ||
      header.overflow_pages < needed || !in_use(node.child + header.overflow_pages - 1)) {
    return std::nullopt;
  }
  // A value that shrank keeps its pages. A count that is too high would free those of others.
  if (const uint64_t spare = node.child + needed; header.overflow_pages > needed) {
    if (!in_use(spare) || read_header(page(spare)).number == spare) return std::nullopt;
  }
  return grey::text_of(ByteView{page(node.child).data + kPageHeaderBytes, node.value_bytes});
}

std::optional<TreePage> TreePage::open(const FileState& state, uint64_t number, uint16_t levels) {
  if (levels == 0 || !state.in_use(number)) return std::nullopt;
  TreePage page;
  page.state_ = &state;
  page.levels_ = levels;
  const PageHeader& header = page.header_ = read_header(state.page(number));
  if (header.number != number || header.flags != (page.is_leaf() ? kLeafPage : kBranchPage) ||
      !has_valid_extents(header, state.meta.page_bytes) || page.size() == 0) {
    return std::nullopt;
  }
  return page;
}

std::optional<TreePage> TreePage::root(const FileState& state, const TreeRoot& tree) {
  return open(state, tree.root, tree.depth);
}

std::optional<TreePage> TreePage::child(size_t index) const {
  const std::optional<Node> link = node(index);
  if (!link) return std::nullopt;
  std::optional<TreePage> page = open(*state_, link->child, static_cast<uint16_t>(levels_ - 1));
  if (!page) return std::nullopt;
  page->low_ = index == 0 ? low_ : link->key;
  page->high_ = index + 1 == size() ? high_ : key_at(index + 1);
  return page;
}

// The first key of a branch is unused.
size_t TreePage::search(std::string_view key) const {
  size_t low = is_leaf() ? 0 : 1;
  size_t high = size();
  while (low < high) {
    const size_t middle = low + (high - low) / 2;
    const int order = key_at(middle).compare(key);
    if (order == 0) return middle;
    if (order < 0) {
      low = middle + 1;
    } else {
      high = middle;
    }
  }
  return is_leaf() ? low : low - 1;
}

bool TreePage::is_sound() const {
  uint64_t end = header_.upper;
  std::string_view previous = low_;
  for (size_t i = 0; i < size(); ++i) {
    const std::optional<Node> entry = node(i);
    if (!entry) return false;
    end += entry->stored_bytes;
    if (i == 0 && !is_leaf()) continue;
    if (i == 0 ? entry->key < previous : entry->key <= previous) return false;
    previous = entry->key;
  }
  return end == state_->meta.page_bytes && covers(previous) && (is_leaf() || size() > 1);
}

}  // namespace grey::lmdb
