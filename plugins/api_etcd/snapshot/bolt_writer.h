// Writes the pages of a bbolt database from the first to the last, so that they can be streamed.
#ifndef GREY_PLUGINS_API_ETCD_SNAPSHOT_BOLT_WRITER_H_
#define GREY_PLUGINS_API_ETCD_SNAPSHOT_BOLT_WRITER_H_

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace grey::etcd {

inline constexpr uint64_t kBoltPageBytes = 4096;
inline constexpr uint64_t kBoltElementBytes = 16;
// A leaf of many pages wastes little of its last one. bbolt splits it when it changes.
inline constexpr uint64_t kBoltLeafBytes = 64 << 10;

// A page that has been written, and its lowest key.
struct BoltChild {
  std::string key;
  uint64_t page = 0;
};

// The entries of one leaf or branch, in the order of their keys.
class BoltNode {
 public:
  void add_value(std::string_view key, std::string_view value) { add(key, value, 0, 0); }
  void add_child(const BoltChild& child) { add(child.key, {}, 0, child.page); }
  void add_bucket(std::string_view name, uint64_t root_page);
  // The bucket's only leaf is stored in its entry.
  void add_bucket(std::string_view name, const BoltNode& leaf);

  bool is_empty() const { return entries_.empty(); }
  bool is_full() const { return bytes() >= kBoltLeafBytes; }
  uint64_t bytes() const { return (entries_.size() + 1) * kBoltElementBytes + data_.size(); }
  std::string first_key() const { return is_empty() ? "" : data_.substr(0, entries_[0].key_bytes); }
  // Without padding.
  void encode(uint64_t page, std::string* out) const;

 private:
  struct Entry {
    uint32_t flags;
    uint32_t key_bytes;
    uint32_t value_bytes;
    uint64_t child;  // 0 in a leaf
  };

  void add(std::string_view key, std::string_view value, uint32_t flags, uint64_t child);

  std::vector<Entry> entries_;
  std::string data_;
};

// The meta pages come first and name the root and the number of pages, so that number is fixed in
// advance, and the root is the last page. bbolt finds the unused pages before it, and reuses them.
class BoltFile {
 public:
  // For buckets that need at most so many pages.
  explicit BoltFile(uint64_t bucket_pages);

  uint64_t size() const { return pages_ * kBoltPageBytes; }
  // Empties the node.
  BoltChild write(BoltNode* node);
  // Writes some unused pages, or at last the root, which must fit one page. False: it has ended.
  bool write_end(const BoltNode& root);
  // What has been written since the last call.
  std::string take() { return std::exchange(output_, {}); }

 private:
  void pad();

  const uint64_t pages_;
  uint64_t next_page_ = 0;
  std::string output_;
};

// Writes the branches above the leaves of a bucket. It holds one branch of each level.
class BoltTree {
 public:
  // For entries of this total size, including their elements, with keys of up to 20 bytes. Two
  // leaves may be less than full.
  static uint64_t max_pages(uint64_t entry_bytes);

  explicit BoltTree(BoltFile* file) : file_(file) {}

  // In the order of the keys.
  void add_leaf(BoltChild leaf) { add(0, std::move(leaf)); }
  // Returns the root's page.
  uint64_t finish();

 private:
  void add(size_t level, BoltChild child);
  void write_branch(size_t level, size_t children);

  BoltFile* const file_;
  std::vector<std::vector<BoltChild>> levels_;  // the lowest first
};

}  // namespace grey::etcd

#endif  // GREY_PLUGINS_API_ETCD_SNAPSHOT_BOLT_WRITER_H_
