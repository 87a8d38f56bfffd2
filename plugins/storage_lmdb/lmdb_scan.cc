// Pages of a partition: what stands in the file, with what the tables say above it.
#include <algorithm>
#include <optional>

#include "lmdb_engine.h"
#include "lmdb_tree.h"

namespace grey::lmdb {
namespace {

// Changes copied of a table at once. The newest table's are copied while its writer waits.
constexpr size_t kMostChanges = 1024;

// Merges parts of tables, newest first, and a space of the file into a page.
class Merge {
 public:
  Merge(const ScanRequest& request, std::vector<TablePart> parts, const FileState& state,
        uint32_t space)
      : request_(request),
        parts_(std::move(parts)),
        places_(parts_.size(), 0),
        entries_(state, space),
        tree_(entries_, space) {}

  // Ends where the page is full, the range is over, or a part is: then `next` is where it goes on.
  int fill(ScanPage& page, std::optional<std::string>* next) {
    const std::string_view start = text_of(request_.start), end = text_of(request_.end);
    int code = request_.reverse ? tree_.seek_before(end) : tree_.seek(start);
    std::string last;
    while (code == 0) {
      if (is_cut()) {
        *next = last;
        return 0;
      }
      const std::optional<size_t> from = newest_source();
      if (!from) return 0;
      last = key_of(*from);
      if (!is_hidden(*from, last)) {
        ByteView value{nullptr, 0};
        if (*from < parts_.size()) {
          value = parts_[*from].changes[places_[*from]].value();
        } else {
          code = tree_.value(wanted_bytes(), &value);
        }
        if (code != 0) return code;
        if (!page.take(request_, view_of(last), value)) return 0;
      }
      code = step_over(last);
    }
    return code;
  }

 private:
  uint64_t wanted_bytes() const {
    if (request_.keys_only) return 0;
    return request_.value_head == 0 ? UINT64_MAX : request_.value_head;
  }
  bool is_over(size_t part) const { return places_[part] == parts_[part].changes.size(); }
  bool is_cut() const {
    for (size_t i = 0; i < parts_.size(); ++i) {
      if (parts_[i].cut && is_over(i)) return true;
    }
    return false;
  }
  bool tree_goes_on() const {
    if (!tree_.valid()) return false;
    const std::string_view end = text_of(request_.end);
    return request_.reverse ? tree_.key() >= text_of(request_.start)
                            : end.empty() || tree_.key() < end;
  }
  std::string_view key_of(size_t source) const {
    return source == parts_.size() ? tree_.key() : parts_[source].changes[places_[source]].key();
  }
  // Of those that stand at the next key. The file counts as the last source.
  std::optional<size_t> newest_source() const {
    std::optional<size_t> best;
    for (size_t i = 0; i <= parts_.size(); ++i) {
      if (i == parts_.size() ? !tree_goes_on() : is_over(i)) continue;
      const bool first =
          !best || (request_.reverse ? key_of(i) > key_of(*best) : key_of(i) < key_of(*best));
      if (first) best = i;
    }
    return best;
  }
  bool is_hidden(size_t source, std::string_view key) const {
    if (source < parts_.size() && parts_[source].changes[places_[source]].erased()) return true;
    return std::any_of(parts_.begin(), parts_.begin() + static_cast<ptrdiff_t>(source),
                       [&](const TablePart& part) { return part.erased.cover(key); });
  }
  int step_over(std::string_view key) {
    for (size_t i = 0; i < parts_.size(); ++i) {
      if (!is_over(i) && key_of(i) == key) ++places_[i];
    }
    if (!tree_.valid() || tree_.key() != key) return 0;
    return request_.reverse ? tree_.previous() : tree_.next();
  }

  const ScanRequest& request_;
  const std::vector<TablePart> parts_;
  std::vector<size_t> places_;
  PageCursor entries_;
  TreeCursor tree_;
};

// Runs `read`, which merges once and says where it has to go on, until there is an item or no more.
// A page is of one moment, so it ends with one merge; whether there is more another one tells.
template <typename Read>
ScanPage read_until_found(ScanRequest request, const Read& read) {
  ScanPage page;
  std::string from;
  if (request.end.size != 0 && text_of(request.start) >= text_of(request.end)) return page;
  while (true) {
    std::optional<std::string> next;
    page.status = read(request, page, &next);
    if (!page.status.ok() || !next) return page;
    from = std::move(*next);
    if (!request.reverse) from.push_back('\0');
    (request.reverse ? request.end : request.start) = view_of(from);
    if (page.empty()) continue;
    request.max_items = 1;
    request.keys_only = 1;
    const ScanPage rest = read_until_found(request, read);
    page.status = rest.status;
    page.more = !rest.empty();
    return page;
  }
}

TablePart part_of(const MemTable& table, const ScanRequest& request) {
  return table.part(text_of(request.start), text_of(request.end), request.reverse != 0,
                    kMostChanges);
}

}  // namespace

ScanPage LmdbEngine::scan(const ScanRequest& request) {
  const PartitionRef partition = find(request.partition);
  if (!partition) {
    ScanPage page;
    page.status = make_status(StatusCode::not_found, "no such partition");
    return page;
  }
  return read_until_found(request, [&](const ScanRequest& now, ScanPage& page, auto* next) {
    std::vector<TablePart> parts;
    std::unique_lock lock(partition->mutex);
    if (partition->open) parts.push_back(part_of(*partition->open, now));
    for (auto it = partition->closed.rbegin(); it != partition->closed.rend(); ++it) {
      parts.push_back(part_of(*it->table, now));
    }
    const uint32_t space = partition->position.space;
    const ReadNow reading(&file_);
    lock.unlock();
    if (reading.code() != 0) return to_status(reading.code());
    return to_status(Merge(now, std::move(parts), reading.state(), space).fill(page, next));
  });
}

ScanPage LmdbEngine::scan_frozen(const ScanRequest& request, FrozenContent* frozen) {
  const FrozenContent::Content content = frozen->content();
  return read_until_found(request, [&](const ScanRequest& now, ScanPage& page, auto* next) {
    std::vector<TablePart> parts;
    for (auto it = content.tables.rbegin(); it != content.tables.rend(); ++it) {
      parts.push_back(part_of(**it, now));
    }
    int code = 0;
    const bool there = content.file->read([&](const FileState& state) {
      code = Merge(now, std::move(parts), state, frozen->space()).fill(page, next);
    });
    return there ? to_status(code)
                 : make_status(StatusCode::expired, "the view was idle for too long");
  });
}

}  // namespace grey::lmdb
