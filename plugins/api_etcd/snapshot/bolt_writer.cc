#include "snapshot/bolt_writer.h"

#include <algorithm>

#include "grey/glue/wire.h"

namespace grey::etcd {

namespace {

constexpr uint16_t kBranchPage = 1;
constexpr uint16_t kLeafPage = 2;
constexpr uint16_t kMetaPage = 4;
constexpr uint32_t kBucketEntry = 1;
constexpr uint64_t kMetaPages = 2;
constexpr size_t kBranchChildren = 100;

void write_page_header(uint64_t page, uint16_t type, size_t count, uint64_t bytes,
                       WireWriter<>* writer) {
  writer->number(page);
  writer->number(type);
  writer->number(static_cast<uint16_t>(count));
  writer->number(static_cast<uint32_t>((bytes - 1) / kBoltPageBytes));
}

std::string bucket_header(uint64_t root_page) {
  std::string header;
  WireWriter writer(&header);
  writer.number(root_page);
  writer.number(uint64_t{0});  // its sequence
  return header;
}

std::string meta_of(uint64_t pages, uint64_t transaction) {
  constexpr uint32_t kBoltMagic = 0xED0CDAED;
  constexpr uint32_t kBoltVersion = 2;
  constexpr uint64_t kNoFreeList = UINT64_MAX;
  std::string meta;
  WireWriter writer(&meta);
  for (const uint32_t each : {kBoltMagic, kBoltVersion, uint32_t{kBoltPageBytes}, uint32_t{0}}) {
    writer.number(each);
  }
  meta += bucket_header(pages - 1);
  for (const uint64_t each : {kNoFreeList, pages, transaction}) writer.number(each);
  uint64_t fnv1a = 0xcbf29ce484222325;
  for (const char byte : meta) fnv1a = (fnv1a ^ static_cast<uint8_t>(byte)) * 0x100000001b3;
  writer.number(fnv1a);
  return meta;
}

}  // namespace

void BoltNode::add(std::string_view key, std::string_view value, uint32_t flags, uint64_t child) {
  entries_.push_back(
      {flags, static_cast<uint32_t>(key.size()), static_cast<uint32_t>(value.size()), child});
  data_.append(key).append(value);
}

void BoltNode::add_bucket(std::string_view name, uint64_t root_page) {
  add(name, bucket_header(root_page), kBucketEntry, 0);
}

void BoltNode::add_bucket(std::string_view name, const BoltNode& leaf) {
  std::string value = bucket_header(0);
  leaf.encode(0, &value);
  add(name, value, kBucketEntry, 0);
}

void BoltNode::encode(uint64_t page, std::string* out) const {
  const bool is_branch = !is_empty() && entries_[0].child != 0;
  WireWriter writer(out);
  write_page_header(page, is_branch ? kBranchPage : kLeafPage, entries_.size(), bytes(), &writer);
  // From an element to its key.
  auto distance = static_cast<uint32_t>(entries_.size() * kBoltElementBytes);
  for (const Entry& entry : entries_) {
    if (!is_branch) writer.number(entry.flags);
    writer.number(distance);
    writer.number(entry.key_bytes);
    is_branch ? writer.number(entry.child) : writer.number(entry.value_bytes);
    distance += entry.key_bytes + entry.value_bytes - uint32_t{kBoltElementBytes};
  }
  *out += data_;
}

// bbolt writes the meta of an even transaction to page 0.
BoltFile::BoltFile(uint64_t bucket_pages) : pages_(kMetaPages + bucket_pages + 1) {
  for (; next_page_ < kMetaPages; ++next_page_) {
    WireWriter writer(&output_);
    write_page_header(next_page_, kMetaPage, 0, kBoltPageBytes, &writer);
    output_ += meta_of(pages_, kMetaPages - next_page_);
    pad();
  }
}

void BoltFile::pad() {
  output_.resize((output_.size() + kBoltPageBytes - 1) / kBoltPageBytes * kBoltPageBytes);
}

BoltChild BoltFile::write(BoltNode* node) {
  const BoltNode written = std::exchange(*node, {});
  const uint64_t page = next_page_;
  next_page_ += (written.bytes() + kBoltPageBytes - 1) / kBoltPageBytes;
  written.encode(page, &output_);
  pad();
  return {written.first_key(), page};
}

bool BoltFile::write_end(const BoltNode& root) {
  const uint64_t unused = std::min(pages_ - 1 - next_page_, kBoltLeafBytes / kBoltPageBytes);
  output_.append(unused * kBoltPageBytes, '\0');
  next_page_ += unused;
  if (next_page_ != pages_ - 1) return true;
  root.encode(next_page_, &output_);
  pad();
  return false;
}

uint64_t BoltTree::max_pages(uint64_t entry_bytes) {
  constexpr uint64_t kMaxLevels = 8;
  const uint64_t leaves = entry_bytes / (kBoltLeafBytes - kBoltElementBytes) + 2;
  const uint64_t branches = leaves / (kBranchChildren - 1) + std::min(leaves, kMaxLevels);
  return (entry_bytes + leaves * kBoltElementBytes) / kBoltPageBytes + leaves + branches;
}

// bbolt asserts that a branch has two children, so two are left for the next one.
void BoltTree::add(size_t level, BoltChild child) {
  if (level == levels_.size()) levels_.emplace_back();
  levels_[level].push_back(std::move(child));
  if (levels_[level].size() == kBranchChildren + 2) write_branch(level, kBranchChildren);
}

void BoltTree::write_branch(size_t level, size_t children) {
  BoltNode branch;
  std::vector<BoltChild>& waiting = levels_[level];
  for (size_t i = 0; i < children; ++i) branch.add_child(waiting[i]);
  waiting.erase(waiting.begin(), waiting.begin() + static_cast<ptrdiff_t>(children));
  add(level + 1, file_->write(&branch));
}

uint64_t BoltTree::finish() {
  BoltNode empty;
  if (levels_.empty()) return file_->write(&empty).page;
  size_t level = 0;
  for (; levels_[level].size() > 1; ++level) write_branch(level, levels_[level].size());
  return levels_[level].front().page;
}

}  // namespace grey::etcd
