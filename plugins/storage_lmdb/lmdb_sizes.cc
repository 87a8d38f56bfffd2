#include "lmdb_sizes.h"

#include <unistd.h>

#include <algorithm>
#include <numeric>
#include <optional>
#include <vector>

#include "lmdb_pages.h"

namespace grey::lmdb {
namespace {

constexpr size_t kFewWays = 16;

// Pages that the transaction's state, or a younger one, consists of: as long as it lasts none of
// them is used for anything else.
class TreePages {
 public:
  explicit TreePages(MDB_txn* txn) {
    MDB_stat stat{};
    if (mdb_env_get_fd(mdb_txn_env(txn), &file_) != 0) return;
    if (mdb_env_stat(mdb_txn_env(txn), &stat) != 0) return;
    page_.resize(stat.ms_psize);
    for (const uint64_t number : {0, 1}) {
      const std::optional<MetaPage> meta = read(number) ? read_meta(view()) : std::nullopt;
      if (meta && (!found_ || meta->transaction > found_->transaction)) found_ = meta;
    }
  }

  // How much of the tree stands before the key.
  double before(std::string_view key) {
    if (!found_ || found_->data.root == kNoPage) return 0;
    uint64_t number = found_->data.root;
    double place = 0, width = 1;
    for (uint16_t level = 0; level < found_->data.depth && read(number); ++level) {
      const PageHeader header = read_header(view());
      const std::optional<std::vector<Node>> nodes = read_nodes(view(), header);
      if (!nodes || nodes->empty()) return place;
      if ((header.flags & kLeafPage) != 0) {
        const auto behind = std::partition_point(nodes->begin(), nodes->end(),
                                                 [&](const Node& node) { return node.key < key; });
        return place + width * static_cast<double>(behind - nodes->begin()) /
                           static_cast<double>(nodes->size());
      }
      // The first way has no key: what is less than all others lies there.
      const auto behind = std::partition_point(nodes->begin() + 1, nodes->end(),
                                               [&](const Node& node) { return node.key <= key; });
      const auto way = static_cast<size_t>(behind - nodes->begin()) - 1;
      number = (*nodes)[way].child;
      const std::vector<double> weights = weights_of(*nodes);
      const double all = std::accumulate(weights.begin(), weights.end(), 0.0);
      const auto taken = weights.begin() + static_cast<ptrdiff_t>(way);
      place += width * std::accumulate(weights.begin(), taken, 0.0) / all;
      width *= *taken / all;
    }
    return place;
  }

 private:
  bool read(uint64_t number) {
    const auto offset = static_cast<off_t>(number * page_.size());
    return ::pread(file_, page_.data(), page_.size(), offset) == static_cast<ssize_t>(page_.size());
  }
  // What lies behind each way of a branch, in proportion. Of a few they differ much and can be
  // looked at; of many they are taken for equal.
  std::vector<double> weights_of(const std::vector<Node>& ways) {
    std::vector<double> weights(ways.size(), 1);
    if (ways.size() > kFewWays) return weights;
    std::vector<uint64_t> pages;
    for (const Node& way : ways) pages.push_back(way.child);
    for (size_t i = 0; i < pages.size(); ++i) {
      if (!read(pages[i])) continue;
      const uint16_t lower = read_header(view()).lower;
      if (lower > kPageHeaderBytes) weights[i] = lower - kPageHeaderBytes;
    }
    return weights;
  }
  ByteView view() const { return {page_.data(), page_.size()}; }

  mdb_filehandle_t file_ = -1;
  std::vector<uint8_t> page_;
  std::optional<MetaPage> found_;
};

}  // namespace

double part_between(MDB_txn* txn, std::string_view from, std::string_view to) {
  TreePages pages(txn);
  return std::max(0.0, pages.before(to) - pages.before(from));
}

}  // namespace grey::lmdb
