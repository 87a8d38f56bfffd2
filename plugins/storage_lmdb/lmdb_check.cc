#include "lmdb_check.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <functional>
#include <vector>

#include "lmdb_format.h"
#include "lmdb_pages.h"

namespace grey::lmdb {
namespace {

constexpr uint64_t kFirstPageBytes = 4096;  // at least so large, whatever the machine

class DataFile {
 public:
  explicit DataFile(const std::string& path) : file_(::open(path.c_str(), O_RDONLY | O_CLOEXEC)) {}
  ~DataFile() {
    if (file_ >= 0) ::close(file_);
  }
  DataFile(const DataFile&) = delete;
  DataFile& operator=(const DataFile&) = delete;

  bool is_open() const { return file_ >= 0; }
  uint64_t size() const {
    struct stat about {};
    return ::fstat(file_, &about) == 0 ? static_cast<uint64_t>(about.st_size) : 0;
  }
  bool read(uint64_t offset, uint64_t bytes, std::vector<uint8_t>* out) const {
    out->resize(bytes);
    uint64_t done = 0;
    while (done < bytes) {
      const ssize_t got =
          ::pread(file_, out->data() + done, bytes - done, static_cast<off_t>(offset + done));
      if (got < 0 && errno == EINTR) continue;
      if (got <= 0) return false;
      done += static_cast<uint64_t>(got);
    }
    return true;
  }

 private:
  const int file_;
};

ByteView view_of_bytes(const std::vector<uint8_t>& bytes) {
  return {bytes.data(), bytes.size()};
}

// Walks over one state of a file.
class Walk {
 public:
  Walk(const DataFile& file, const MetaPage& meta, Depth depth, std::function<void()> on_page)
      : file_(file), meta_(meta), depth_(depth), on_page_(std::move(on_page)) {}

  std::string run() {
    if (meta_.last_page > file_pages_ + (1 << 20)) {
      return "the meta page points past the end of the file";
    }
    seen_.resize(meta_.last_page + 1);
    seen_[0] = seen_[1] = true;
    walk_tree(meta_.data, false);
    if (damage_.empty()) walk_tree(meta_.free, true);
    // LMDB does not write pages that it frees before the commit, so those may be missing.
    if (file_pages_ + free_beyond_end_ <= meta_.last_page)
      fail(file_pages_, "the file is truncated here");
    return damage_;
  }

 private:
  // Keys of a page lie from `low`, inclusive, to `high`, exclusive; an empty one is none.
  struct Bounds {
    std::string low, high;
  };

  void fail(uint64_t page, const std::string& what) {
    if (!damage_.empty()) return;
    damage_ = "page " + std::to_string(page) + " (byte " + std::to_string(page * meta_.page_bytes) +
              "): " + what;
  }

  // False when it cannot be one of the state's, or is one already.
  bool claim(uint64_t page, uint64_t count, uint64_t from) {
    for (uint64_t i = 0; i < count && damage_.empty(); ++i) {
      if (page + i < 2 || page + i > meta_.last_page) {
        fail(from, "refers to page " + std::to_string(page + i) + ", which is out of range");
      } else if (seen_[page + i]) {
        fail(from, "refers to page " + std::to_string(page + i) + ", which is already in use");
      } else {
        seen_[page + i] = true;
      }
    }
    return damage_.empty();
  }

  void walk_tree(const TreeRoot& root, bool is_free_list) {
    found_ = {};
    is_free_list_ = is_free_list;
    if (root.root != kNoPage && claim(root.root, 1, 0)) walk_page(root.root, root.depth, {});
    if (!damage_.empty()) return;
    // Without the leaves' contents nobody knows of entries and large values.
    const bool all = is_free_list || depth_ == Depth::values;
    if (found_.branch_pages != root.branch_pages || found_.leaf_pages != root.leaf_pages ||
        (all && found_.entries != root.entries) ||
        (all && found_.overflow_pages != root.overflow_pages)) {
      fail(meta_.transaction % 2, "page or entry counts do not match the tree");
    }
  }

  void walk_page(uint64_t number, uint32_t levels, const Bounds& bounds) {
    on_page_();
    if (levels == 0) return fail(number, "the tree has a root but no depth");
    if (levels == 1 && depth_ == Depth::structure && !is_free_list_) {
      ++found_.leaf_pages;
      return;
    }
    std::vector<uint8_t> bytes;
    if (!file_.read(number * meta_.page_bytes, meta_.page_bytes, &bytes)) {
      return fail(number, "read failed");
    }
    const PageHeader header = read_header(view_of_bytes(bytes));
    const PageFlag kind = levels == 1 ? kLeafPage : kBranchPage;
    if (header.number != number || header.flags != kind) {
      return fail(number, "unexpected page number or type");
    }
    const auto nodes = read_nodes(view_of_bytes(bytes), header);
    if (!nodes || nodes->empty()) return fail(number, "entries are missing or out of bounds");
    if (!check_order(*nodes, kind, bounds)) return fail(number, "keys are out of order");
    ++(kind == kLeafPage ? found_.leaf_pages : found_.branch_pages);
    for (size_t i = 0; i < nodes->size() && damage_.empty(); ++i) {
      const Node& node = (*nodes)[i];
      if (kind == kLeafPage) {
        check_entry(number, node);
      } else if (claim(node.child, 1, number)) {
        const bool last = i + 1 == nodes->size();
        walk_page(node.child, levels - 1,
                  {i == 0 ? bounds.low : std::string(node.key),
                   last ? bounds.high : std::string((*nodes)[i + 1].key)});
      }
    }
  }

  // The first key of a branch says nothing: what is smaller than the second goes there.
  bool check_order(const std::vector<Node>& nodes, PageFlag kind, const Bounds& bounds) const {
    const size_t first = kind == kLeafPage ? 0 : 1;
    const Node* before = nullptr;
    for (size_t i = first; i < nodes.size(); ++i) {
      const Node& node = nodes[i];
      if (is_free_list_ && node.key.size() != 8) return false;
      if (before && !is_less(before->key, node.key)) return false;
      if (!bounds.low.empty() && is_less(node.key, bounds.low)) return false;
      if (!bounds.high.empty() && !is_less(node.key, bounds.high)) return false;
      before = &node;
    }
    return true;
  }
  // The list of free pages is ordered by the transactions' numbers.
  bool is_less(std::string_view a, std::string_view b) const {
    if (!is_free_list_) return a < b;
    return WireReader(view_of(a)).number<uint64_t>() < WireReader(view_of(b)).number<uint64_t>();
  }

  void check_entry(uint64_t page, const Node& node) {
    ++found_.entries;
    std::vector<uint8_t> large;
    std::string_view value = node.value;
    if (node.is_large) {
      if (!read_large(page, node, &large)) return;
      value = text_of(view_of_bytes(large)).substr(kPageHeaderBytes);
    }
    if (is_free_list_) return check_free_pages(page, value);
    ByteView checked{nullptr, 0};
    if (!read_checked(node.key, value, UINT64_MAX, &checked)) {
      fail(node.is_large ? node.child : page, "value checksum mismatch");
    }
  }

  // A value that has become smaller within one transaction keeps its pages.
  bool read_large(uint64_t from, const Node& node, std::vector<uint8_t>* large) {
    const uint64_t bytes = kPageHeaderBytes + node.value_bytes;
    const uint64_t least = (bytes + meta_.page_bytes - 1) / meta_.page_bytes;
    if (node.child > meta_.last_page || !claim(node.child, least, from)) {
      fail(from, "refers to page " + std::to_string(node.child) + ", which is out of range");
    } else if (!file_.read(node.child * meta_.page_bytes, bytes, large)) {
      fail(node.child, "read failed");
    } else {
      const PageHeader header = read_header(view_of_bytes(*large));
      const bool is_it = header.number == node.child && header.flags == kOverflowPage;
      if (!is_it || header.overflow_pages < least) {
        fail(node.child, "invalid overflow page header");
      } else if (claim(node.child + least, header.overflow_pages - least, node.child)) {
        found_.overflow_pages += header.overflow_pages;
      }
    }
    return damage_.empty();
  }

  // A page that is listed as free and is not would be overwritten.
  void check_free_pages(uint64_t page, std::string_view list) {
    WireReader reader(view_of(list));
    const uint64_t count = reader.number<uint64_t>();
    if (!reader.ok() || reader.remaining() / 8 < count) {
      return fail(page, "the free page list is truncated");
    }
    for (uint64_t i = 0; i < count && damage_.empty(); ++i) {
      const uint64_t free = reader.number<uint64_t>();
      if (free >= file_pages_) ++free_beyond_end_;
      if (depth_ == Depth::values || free > meta_.last_page || seen_[free]) claim(free, 1, page);
    }
  }

  const DataFile& file_;
  const MetaPage meta_;
  const uint64_t file_pages_ = file_.size() / meta_.page_bytes;
  const Depth depth_;
  const std::function<void()> on_page_;
  std::vector<bool> seen_;
  bool is_free_list_ = false;
  uint64_t free_beyond_end_ = 0;
  TreeRoot found_;
  std::string damage_;
};

// The one that counts, as LMDB sees it; with `wanted` the one of that transaction.
std::optional<MetaPage> find_meta(const DataFile& file, std::optional<uint64_t> wanted) {
  std::vector<uint8_t> bytes;
  if (!file.read(0, kFirstPageBytes, &bytes)) return std::nullopt;
  const std::optional<MetaPage> first = read_meta(view_of_bytes(bytes));
  if (!first || !file.read(first->page_bytes, kFirstPageBytes, &bytes)) return std::nullopt;
  const std::optional<MetaPage> second = read_meta(view_of_bytes(bytes));
  if (!second || second->page_bytes != first->page_bytes) return std::nullopt;
  const bool first_is_younger = first->transaction >= second->transaction;
  const auto& younger = first_is_younger ? first : second;
  if (!wanted || younger->transaction == *wanted) return younger;
  const auto& older = first_is_younger ? second : first;
  return older->transaction == *wanted ? older : std::nullopt;
}

}  // namespace

std::string check_path(const std::string& path, Depth depth) {
  const DataFile file(path);
  if (!file.is_open()) return path + " cannot be opened: " + std::strerror(errno);
  const std::optional<MetaPage> meta = find_meta(file, std::nullopt);
  if (!meta) return path + ": no valid LMDB meta page";
  const std::string damage = Walk(file, *meta, depth, [] {}).run();
  return damage.empty() ? damage : path + ": " + damage;
}

std::string check_file(LmdbFile* file) {
  const DataFile data(file->path());
  if (!data.is_open()) return file->path() + " cannot be opened: " + std::strerror(errno);
  for (int tries = 0; tries < 100; ++tries) {
    const std::shared_ptr<Frozen> frozen = file->freeze();
    uint64_t transaction = 0;
    if (!frozen) break;
    const auto touch = [&] {
      return frozen->read([&](const FileState& state) { transaction = state.meta.transaction; });
    };
    if (!touch()) continue;
    // Two commits later its place is another's.
    const std::optional<MetaPage> meta = find_meta(data, transaction);
    if (!meta) continue;
    uint64_t pages = 0;
    bool there = true;
    Walk walk(data, *meta, Depth::values, [&] {
      if (++pages % 4096 == 0) there = there && touch();
    });
    const std::string damage = walk.run();
    if (!touch() || !there) continue;
    return damage.empty() ? damage : file->path() + ": " + damage;
  }
  return file->path() + ": the read snapshot expired before the check finished";
}

}  // namespace grey::lmdb
