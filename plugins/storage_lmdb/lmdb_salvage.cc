#include "lmdb_salvage.h"

#include <utility>

#include "lmdb_write_txn.h"

namespace grey::lmdb {
namespace {

constexpr uint64_t kSalvageCommitBytes = 16 << 20;

// Writes a new database. After the first error it does nothing.
class FileBuilder {
 public:
  FileBuilder(const std::string& directory, uint64_t map_bytes) : code_(mdb_env_create(&env_)) {
    if (code_ == 0) code_ = mdb_env_set_mapsize(env_, map_bytes);
    if (code_ == 0) code_ = mdb_env_open(env_, directory.c_str(), MDB_NOLOCK, 0640);
  }
  ~FileBuilder() {
    if (txn_) mdb_txn_abort(txn_);
    if (env_) mdb_env_close(env_);
  }
  FileBuilder(const FileBuilder&) = delete;
  FileBuilder& operator=(const FileBuilder&) = delete;

  void put(std::string_view key, std::string_view stored, unsigned flags) {
    MDB_dbi main = kMainDatabase;
    if (code_ == 0 && !txn_) {
      code_ = mdb_txn_begin(env_, nullptr, 0, &txn_);
      if (code_ == 0) code_ = mdb_dbi_open(txn_, nullptr, 0, &main);
    }
    MDB_val name = val_of(key);
    MDB_val value = val_of(stored);
    if (code_ == 0) code_ = mdb_put(txn_, main, &name, &value, flags);
    bytes_ += key.size() + stored.size();
    if (bytes_ >= kSalvageCommitBytes) commit();
  }
  void put_record(std::string_view key, const std::string& record) {
    std::string stored(checksum_bytes(record.size()) + record.size(), '\0');
    write_checked(key, view_of(record), stored.data());
    put(key, stored, 0);
  }
  int commit() {
    bytes_ = 0;
    if (code_ == 0 && txn_) code_ = mdb_txn_commit(std::exchange(txn_, nullptr));
    return code_;
  }

 private:
  MDB_env* env_ = nullptr;
  MDB_txn* txn_ = nullptr;
  int code_;
  uint64_t bytes_ = 0;
};

class EntryCopier {
 public:
  EntryCopier(const FileState& state, const std::set<uint32_t>& spaces, FileBuilder* out)
      : state_(state), spaces_(spaces), out_(out) {}

  // Returns the spaces that have gaps.
  std::set<uint32_t> run() {
    std::vector<std::optional<TreePage>> pending{TreePage::root(state_, state_.meta.data)};
    while (!pending.empty()) {
      const std::optional<TreePage> page = pending.back();
      pending.pop_back();
      if (!page || (!page->is_leaf() && !page->is_sound())) {
        in_gap_ = true;
      } else if (page->is_leaf()) {
        copy_leaf(*page);
      } else {
        for (size_t i = page->size(); i-- > 0;) pending.push_back(page->child(i));
      }
    }
    close_gap(std::string(kRegionBytes + 1, '\xff'));
    std::set<uint32_t> incomplete;
    for (const std::string& key : markers_) {
      const uint32_t space = space_of(key);
      // The region for the rest of long keys is reached only through links.
      if (!key.starts_with(region_prefix(space, true)) && !linked_.contains(space)) continue;
      out_->put(key, gap_marker(key), 0);
      incomplete.insert(space);
    }
    return incomplete;
  }

 private:
  // An entry of an unsound leaf is kept if its checksum holds, but its neighbours are unknown.
  void copy_leaf(const TreePage& page) {
    const bool sound = page.is_sound();
    for (size_t i = 0; i < page.size(); ++i) {
      if (!sound) in_gap_ = true;
      const std::optional<Node> node = page.node(i);
      if (!node || !page.covers(node->key) || !copy_entry(*node) || !sound) in_gap_ = true;
    }
  }

  bool copy_entry(const Node& node) {
    const std::optional<std::string_view> stored = state_.value_of(node);
    const std::string key(node.key);
    if (!stored || key <= previous_ || key.size() < kRegionBytes) return false;
    ByteView ignored{nullptr, 0};
    const std::string copy(*stored);  // mapped bytes can change after the check
    if (!read_checked(key, copy, UINT64_MAX, &ignored) && copy != gap_marker(key)) return false;
    close_gap(key);
    if (spaces_.contains(space_of(key))) out_->put(key, copy, MDB_APPEND);
    if (is_top_link(key)) linked_.insert(space_of(key));
    previous_ = key;
    return true;
  }

  // Marks every region that reaches into the range between the previous key and `next`.
  void close_gap(const std::string& next) {
    if (!std::exchange(in_gap_, false)) return;
    for (const uint32_t space : spaces_) {
      for (const bool top : {false, true}) {
        std::string key = region_prefix(space, top);
        if (previous_.starts_with(key)) key = stored_key_after(previous_);
        if (previous_ < key && key < next) markers_.push_back(std::move(key));
      }
    }
  }

  const FileState& state_;
  const std::set<uint32_t>& spaces_;
  FileBuilder* out_;
  std::string previous_;
  bool in_gap_ = false;
  std::vector<std::string> markers_;
  std::set<uint32_t> linked_;
};

}  // namespace

int salvage(const FileState& state, const SalvagePlan& plan, const std::string& directory,
            std::set<uint32_t>* incomplete) {
  const uint64_t old_bytes = (state.meta.last_page + 1) * state.meta.page_bytes;
  FileBuilder out(directory, 2 * old_bytes + kSalvageCommitBytes);
  for (const auto& [key, record] : plan.records) out.put_record(key, record);
  *incomplete = EntryCopier(state, plan.spaces, &out).run();
  FormatRecord format = plan.format;
  format.spaces_with_gaps.insert(incomplete->begin(), incomplete->end());
  out.put_record(record_key(RecordTag::format, 0), encode(format));
  return out.commit();
}

}  // namespace grey::lmdb
