#include "lmdb_tree.h"

namespace grey::lmdb {
namespace {

// Where the next part of a longer key leads: behind the key that ends with that part, before all
// others.
std::string link_key(const std::string& prefix, std::string_view part) {
  std::string key = prefix;
  key.append(part);
  key.push_back('\0');
  return key;
}

int get_link(EntryCursor& cursor, std::string_view stored_key, uint64_t parent, uint64_t* child) {
  ByteView value{nullptr, 0};
  const int code = cursor.get(stored_key, &value);
  if (code != 0) return code;
  WireReader reader(value);
  *child = reader.number<uint64_t>();
  // Children are younger than their parents: so no path is endless, whatever stands there.
  return reader.done() && *child > parent ? 0 : MDB_CORRUPTED;
}

// One above all there are.
int new_node(WriteTxn& txn, const std::string& link, uint64_t parent, uint64_t* node) {
  const uint32_t space = space_of(link);
  const int code = txn.seek_floor(node_prefix(space, UINT64_MAX));
  *node = parent + 1;
  if (code == 0 && txn.key().starts_with(region_prefix(space, false))) {
    if (txn.key().size() >= 12) *node = std::max(*node, big_endian_at(txn.key(), 4, 8) + 1);
    // Links may still lead to lost nodes with higher numbers. The distance varies because a node
    // that was numbered this way can be lost as well.
    if (txn.at_marker()) *node += (1ull << 32) + crc32c(view_of(link));
  }
  return code == MDB_NOTFOUND ? 0 : code;
}

// A link in a gap may replace a lost one, so all other keys below it count as lost.
int put_link(WriteTxn& txn, const std::string& link, uint64_t parent, uint64_t* child) {
  bool in_gap = false;
  int code = txn.is_in_gap(link, &in_gap);
  if (code == 0) code = new_node(txn, link, parent, child);
  if (code == 0 && in_gap) code = txn.put_marker(node_prefix(space_of(link), *child));
  return code != 0 ? code : txn.put(link, {reinterpret_cast<const uint8_t*>(child), 8});
}

// Lost entries count.
int has_entries(WriteTxn& txn, const std::string& prefix, bool* found) {
  int code = txn.is_in_gap(prefix, found);
  if (code != 0 || *found) return code;
  code = txn.seek_floor(prefix + std::string(kPartBytes + 1, '\xff'));
  *found = code == 0 && txn.key().starts_with(prefix);
  return code == MDB_NOTFOUND ? 0 : code;
}

}  // namespace

int put_format(WriteTxn& txn, const FormatRecord& format) {
  const std::string bytes = encode(format);
  return txn.put(record_key(RecordTag::format, 0), view_of(bytes));
}

int erase_record(WriteTxn& txn, RecordTag tag, uint32_t partition) {
  const int code = txn.erase(record_key(tag, partition));
  return code == MDB_NOTFOUND ? 0 : code;
}

int tree_get(EntryCursor& cursor, uint32_t space, std::string_view key, ByteView* value) {
  uint64_t node = 0;
  while (key.size() > kPartBytes) {
    const std::string link = link_key(node_prefix(space, node), key.substr(0, kPartBytes));
    if (const int code = get_link(cursor, link, node, &node); code != 0) return code;
    key.remove_prefix(kPartBytes);
  }
  return cursor.get(node_prefix(space, node).append(key), value);
}

int tree_put(WriteTxn& txn, uint32_t space, std::string_view key, ByteView value, bool ascending) {
  uint64_t node = 0;
  while (key.size() > kPartBytes) {
    const std::string link = link_key(node_prefix(space, node), key.substr(0, kPartBytes));
    uint64_t child = 0;
    int code = get_link(txn, link, node, &child);
    if (code == MDB_NOTFOUND) code = put_link(txn, link, node, &child);
    if (code != 0) return code;
    node = child;
    key.remove_prefix(kPartBytes);
  }
  const std::string stored = node_prefix(space, node).append(key);
  if (ascending && node == 0) {
    // Refused where there is a key behind it, be it of another space.
    const int code = txn.put(stored, value, MDB_APPEND);
    if (code != MDB_KEYEXIST) return code;
  }
  return txn.put(stored, value);
}

int tree_erase(WriteTxn& txn, uint32_t space, std::string_view key) {
  std::vector<std::string> links;
  std::vector<uint64_t> nodes{0};
  while (key.size() > kPartBytes) {
    links.push_back(link_key(node_prefix(space, nodes.back()), key.substr(0, kPartBytes)));
    uint64_t child = 0;
    const int code = get_link(txn, links.back(), nodes.back(), &child);
    if (code != 0) return code == MDB_NOTFOUND ? 0 : code;
    nodes.push_back(child);
    key.remove_prefix(kPartBytes);
  }
  const std::string stored = node_prefix(space, nodes.back()).append(key);
  int code = txn.erase(stored);
  // What leads to an empty node goes, too.
  while (code == 0 && !links.empty()) {
    bool found = false;
    code = has_entries(txn, node_prefix(space, nodes.back()), &found);
    if (code != 0 || found) break;
    code = txn.erase(links.back());
    links.pop_back();
    nodes.pop_back();
  }
  return code == MDB_NOTFOUND ? 0 : code;
}

int tree_erase_range(WriteTxn& txn, uint32_t space, std::string_view from, std::string_view to) {
  constexpr size_t kAtOnce = 1000;
  std::vector<std::string> keys;
  do {
    keys.clear();
    {
      TreeCursor cursor(txn, space);
      int code = cursor.seek(from);
      while (code == 0 && cursor.valid() && cursor.key() < to && keys.size() < kAtOnce) {
        keys.emplace_back(cursor.key());
        code = cursor.next();
      }
      if (code != 0) return code;
    }
    for (const std::string& key : keys) {
      if (const int code = tree_erase(txn, space, key); code != 0) return code;
    }
  } while (keys.size() == kAtOnce);
  return 0;
}

int tree_clear(WriteTxn& txn, uint32_t space, uint64_t most, bool* left) {
  *left = false;
  for (const bool top : {false, true}) {
    const std::string prefix = region_prefix(space, top);
    for (std::string key = prefix;; --most) {
      int code = txn.seek(key);
      if (code == MDB_NOTFOUND || (code == 0 && !txn.key().starts_with(prefix))) break;
      *left = most == 0;
      if (code != 0 || *left) return code;
      key = txn.key();
      code = txn.erase(key);
      if (code != 0) return code;
    }
  }
  return 0;
}

void TreeCursor::begin() {
  nodes_.assign(1, 0);
  prefix_ = node_prefix(space_, 0);
  path_.clear();
  valid_ = false;
}

bool TreeCursor::in_node() const {
  return entries_.key().starts_with(prefix_);
}

bool TreeCursor::at_link() const {
  return entries_.key().size() == prefix_.size() + kPartBytes + 1;
}

int TreeCursor::seek_end_of_node() {
  const int code = entries_.seek(behind_node(space_, nodes_.back()));
  if (code == MDB_NOTFOUND) return entries_.last();
  return code != 0 ? code : entries_.step(false);
}

// Into the node that the link at hand leads to.
int TreeCursor::enter(bool forward) {
  ByteView link{nullptr, 0};
  if (const int code = value(UINT64_MAX, &link); code != 0) return code;
  WireReader reader(link);
  const uint64_t child = reader.number<uint64_t>();
  if (!reader.done() || child <= nodes_.back()) return MDB_CORRUPTED;
  path_.append(entries_.key().substr(prefix_.size(), kPartBytes));
  nodes_.push_back(child);
  prefix_ = node_prefix(space_, child);
  if (!forward) return seek_end_of_node();
  const std::string first = prefix_;
  return entries_.seek(first);
}

// Out of a node that is over, to what stands beside the link to it.
int TreeCursor::leave(bool forward) {
  nodes_.pop_back();
  prefix_ = node_prefix(space_, nodes_.back());
  const std::string link =
      link_key(prefix_, std::string_view(path_).substr(path_.size() - kPartBytes));
  path_.resize(path_.size() - kPartBytes);
  const int code = entries_.seek(link);
  if (code == MDB_NOTFOUND || (code == 0 && entries_.key() != link)) return MDB_CORRUPTED;
  return code != 0 ? code : entries_.step(forward);
}

// Goes on until it stands at a key, or the space is over.
int TreeCursor::settle(bool forward, int code) {
  valid_ = false;
  while (code == 0 || code == MDB_NOTFOUND) {
    if (code == MDB_NOTFOUND || !in_node()) {
      if (nodes_.size() == 1) return 0;
      code = leave(forward);
    } else if (at_link()) {
      code = enter(forward);
    } else {
      key_.assign(path_).append(entries_.key().substr(prefix_.size()));
      valid_ = true;
      return 0;
    }
  }
  return code;
}

int TreeCursor::seek(std::string_view key) {
  begin();
  while (key.size() > kPartBytes) {
    const std::string link = link_key(prefix_, key.substr(0, kPartBytes));
    int code = entries_.seek(link);
    if (code != 0 || entries_.key() != link) return settle(true, code);
    code = enter(true);
    if (code != 0) return code == MDB_NOTFOUND ? MDB_CORRUPTED : code;
    key.remove_prefix(kPartBytes);
  }
  return settle(true, entries_.seek(prefix_ + std::string(key)));
}

int TreeCursor::seek_before(std::string_view end) {
  if (!end.empty()) {
    const int code = seek(end);
    if (code != 0) return code;
    if (valid_) return previous();
  }
  begin();
  return settle(false, seek_end_of_node());
}

int TreeCursor::next() {
  return settle(true, entries_.step(true));
}

int TreeCursor::previous() {
  return settle(false, entries_.step(false));
}

}  // namespace grey::lmdb
