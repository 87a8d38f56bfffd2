#include "etcd/bolt_reader.h"

#include <algorithm>
#include <bit>

#include "grey/glue/wire.h"
#include "import/record.h"

namespace greyctl {
namespace {

constexpr std::string_view kBoltMagic = "\xED\xDA\x0C\xED";
constexpr uint64_t kBoltHeaderBytes = 16;  // of a page, of an element, and of a bucket
constexpr uint64_t kBoltMetaBytes = 64;
constexpr uint16_t kBoltBranch = 1;
constexpr uint16_t kBoltLeaf = 2;
constexpr uint32_t kBoltBucketEntry = 1;
constexpr uint64_t kMaxBoltKeyBytes = 32 << 10;
constexpr uint32_t kMaxBoltDepth = 32;

struct BoltMeta {
  uint64_t page_bytes = 0;
  uint64_t root = 0;
  uint64_t pages = 0;
  uint64_t transaction = 0;
};

[[noreturn]] void fail_at(uint64_t offset, const std::string& what) {
  throw FileError("is corrupt at byte " + std::to_string(offset) + ": " + what);
}

[[noreturn]] void fail_as_truncated(const SeekableFile& file) {
  throw FileError("is truncated at byte " + std::to_string(file.size));
}

uint64_t fnv1a(std::string_view bytes) {
  uint64_t hash = 0xcbf29ce484222325;
  for (const char byte : bytes) hash = (hash ^ static_cast<uint8_t>(byte)) * 0x100000001b3;
  return hash;
}

BoltMeta read_bolt_meta(const SeekableFile& file, uint64_t offset) {
  constexpr uint64_t kMinPageBytes = 512;
  constexpr uint64_t kMaxPageBytes = 1 << 20;
  if (offset + kBoltHeaderBytes + kBoltMetaBytes > file.size) fail_as_truncated(file);
  const std::string bytes = file.read(offset + kBoltHeaderBytes, kBoltMetaBytes);
  grey::WireReader reader(grey::view_of(bytes));
  reader.raw(kBoltMagic.size());
  const auto version = reader.number<uint32_t>();
  BoltMeta meta{reader.number<uint32_t>()};
  reader.number<uint32_t>();
  meta.root = reader.number<uint64_t>();
  reader.raw(2 * sizeof(uint64_t));  // the root's sequence, and the free list
  meta.pages = reader.number<uint64_t>();
  meta.transaction = reader.number<uint64_t>();
  const std::string_view covered(bytes.data(), kBoltMetaBytes - sizeof(uint64_t));
  if (!bytes.starts_with(kBoltMagic) || reader.number<uint64_t>() != fnv1a(covered))
    fail_at(offset, "a meta page has a wrong checksum");
  if (version != 2) throw FileError("has the unknown bbolt version " + std::to_string(version));
  if (!std::has_single_bit(meta.page_bytes) || meta.page_bytes < kMinPageBytes ||
      meta.page_bytes > kMaxPageBytes) {
    fail_at(offset, "the page size is invalid");
  }
  return meta;
}

}  // namespace

std::string SeekableFile::read(uint64_t offset, size_t bytes) const {
  std::string out(bytes, '\0');
  read_into(offset, bytes, out.data());
  return out;
}

bool is_bolt_head(std::string_view head) {
  return head.substr(std::min(head.size(), kBoltHeaderBytes)).starts_with(kBoltMagic);
}

// Unlike bbolt, it refuses a file with one bad meta page, because the other may be out of date.
BoltReader::BoltReader(const SeekableFile& file) : file_(file) {
  constexpr size_t kMaxBuckets = 256;
  const BoltMeta first = read_bolt_meta(file, 0);
  const BoltMeta second = read_bolt_meta(file, first.page_bytes);
  const BoltMeta& meta = second.transaction > first.transaction ? second : first;
  page_bytes_ = first.page_bytes;
  if (meta.pages > file.size / page_bytes_) fail_as_truncated(file);
  is_visited_.resize(meta.pages);
  const Visitor add_bucket = [this](std::string_view name, const Place& header) {
    if (buckets_.size() == kMaxBuckets) throw FileError("has too many buckets for etcd");
    buckets_.push_back({std::string(name), header});
  };
  Walk walk{add_bucket, true};
  read_page(meta.root, 0, &walk);
}

bool BoltReader::read_bucket(std::string_view name, const Visitor& visit) {
  const auto bucket = std::ranges::find(buckets_, name, &Bucket::name);
  if (bucket == buckets_.end()) return false;
  const auto [offset, size] = bucket->header;
  if (size < kBoltHeaderBytes) fail_at(offset, "a bucket is too short");
  const std::string header = file_.read(offset, sizeof(uint64_t));
  const auto root = grey::WireReader(grey::view_of(header)).number<uint64_t>();
  Walk walk{visit};
  // A small bucket has its only page in its value.
  root == 0 ? read_node({offset + kBoltHeaderBytes, size - kBoltHeaderBytes}, 0, &walk)
            : read_page(root, 0, &walk);
  return true;
}

void BoltReader::read_page(uint64_t id, uint32_t depth, Walk* walk) {
  if (id < 2 || id >= is_visited_.size())
    throw FileError("is corrupt: it refers to the missing page " + std::to_string(id));
  const uint64_t offset = id * page_bytes_;
  const std::string header = file_.read(offset, kBoltHeaderBytes);
  grey::WireReader reader(grey::view_of(header));
  if (reader.number<uint64_t>() != id) fail_at(offset, "a page has a wrong number");
  reader.number<uint32_t>();
  const uint64_t pages = uint64_t{1} + reader.number<uint32_t>();
  if (pages > is_visited_.size() - id) fail_at(offset, "a page is too long");
  for (uint64_t each = id; each < id + pages; ++each) {
    if (is_visited_[each]) fail_at(offset, "a page is used twice");
    is_visited_[each] = true;
  }
  read_node({offset, pages * page_bytes_}, depth, walk);
}

void BoltReader::read_node(const Place& node, uint32_t depth, Walk* walk) {
  if (depth > kMaxBoltDepth) fail_at(node.offset, "the tree is too deep");
  if (node.size < kBoltHeaderBytes) fail_at(node.offset, "a page is too short");
  const std::string header = file_.read(node.offset + sizeof(uint64_t), sizeof(uint32_t));
  grey::WireReader header_reader(grey::view_of(header));
  const auto type = header_reader.number<uint16_t>();
  const uint64_t count = header_reader.number<uint16_t>();
  uint64_t used = (count + 1) * kBoltHeaderBytes;
  if ((type != kBoltLeaf && (type != kBoltBranch || count == 0)) || used > node.size)
    fail_at(node.offset, "a page has a wrong type or size");
  const std::string elements = file_.read(node.offset + kBoltHeaderBytes, count * kBoltHeaderBytes);
  grey::WireReader reader(grey::view_of(elements));
  for (uint64_t i = 1; i <= count; ++i) {
    if (type == kBoltBranch) {
      reader.number<uint64_t>();  // where its key is
      read_page(reader.number<uint64_t>(), depth + 1, walk);
      continue;
    }
    const auto flags = reader.number<uint32_t>();
    const uint64_t start = i * kBoltHeaderBytes + reader.number<uint32_t>();
    const uint64_t key_bytes = reader.number<uint32_t>();
    const uint64_t value_bytes = reader.number<uint32_t>();
    // bbolt leaves no gaps, so this also detects a changed size or count.
    if (start != used || key_bytes > kMaxBoltKeyBytes ||
        flags != (walk->expects_buckets ? kBoltBucketEntry : 0)) {
      fail_at(node.offset, "a page has an invalid entry");
    }
    used = start + key_bytes + value_bytes;
    if (used > node.size) fail_at(node.offset, "an entry exceeds its page");
    std::string key = file_.read(node.offset + start, key_bytes);
    if (key <= walk->last_key) fail_at(node.offset, "the keys are out of order");
    walk->last_key = std::move(key);
    walk->visit(walk->last_key, {node.offset + start + key_bytes, value_bytes});
  }
}

}  // namespace greyctl
