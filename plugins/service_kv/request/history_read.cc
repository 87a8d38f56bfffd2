#include "request/history_read.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "grey/glue/mark.h"

namespace grey::kv {
namespace {

constexpr uint64_t kChangesPageBytes = 256 << 10;
constexpr uint32_t kChangesPageItems = 4096;
// A reply must fit into a peer frame. Only a raised limits.value allows a larger change set.
constexpr uint64_t kMaxChangeSetBytes = 60 << 20;

// Collects the change sets of one reply, without the events that its filter excludes.
class ChangesPage {
 public:
  ChangesPage(WatchRead read, HistoryPosition through) : read_(std::move(read)), page_{through} {}

  const WatchRead& read() const { return read_; }
  HistoryPosition through() const { return page_.through; }
  uint64_t bytes() const { return bytes_; }
  bool is_empty() const { return sets_.empty() && !page_.compacted; }
  void set_compacted() { page_.compacted = true; }

  // False: the page is complete, and ends before this set.
  bool add(HistoryPosition position, Buffer set) {
    if (read_.filter.key != read_.area || !read_.filter.is_prefix) {
      ChangeSet decoded;
      if (decode_change_set(set.view(), &decoded)) {
        set = Buffer::copy_of(encode_change_set(decoded, read_.filter));
      }
    }
    if (set.empty()) return true;
    if (!sets_.empty() && bytes_ + set.size() > kChangesPageBytes) {
      end_before(position);
      return false;
    }
    if (set.size() > kMaxChangeSetBytes) set_compacted();
    bytes_ += set.size();
    sets_.emplace_back(position, std::move(set));
    return true;
  }

  void add_from(const HistoryTail& tail, uint8_t area) {
    const auto& items = tail.items();
    auto item = std::ranges::upper_bound(items, read_.after, {}, &HistoryTail::Item::position);
    for (; item != items.end() && item->position <= page_.through; ++item) {
      if (item->area == area && !add(item->position, item->set)) break;
    }
  }

  void end_before(HistoryPosition position) {
    page_.through = position - 1;
    page_.more = true;
  }

  // It borrows from this.
  WatchPage result() const {
    WatchPage page = page_;
    if (page.compacted) return page;
    for (const auto& [position, set] : sets_) page.sets.push_back({position, set.view()});
    return page;
  }

 private:
  WatchRead read_;
  WatchPage page_;
  std::vector<std::pair<HistoryPosition, Buffer>> sets_;
  uint64_t bytes_ = 0;
};

// Fills a page from the engine. Deletes itself.
class StoredChanges final : private ScanDone {
 public:
  StoredChanges(RouteHost* host, ShardReplica* replica, Operation* operation, ChangesPage page,
                WatchReadDone done)
      : host_(host),
        replica_(replica),
        operation_(operation),
        page_(std::move(page)),
        done_(std::move(done)),
        data_id_(replica->data_id()) {}

  void start(const Area& area) {
    GREY_MARK("watch: history is read from the engine");
    area_ = area.number;
    end_ = history_piece_key(area_, page_.through() + 1);
    scan(page_.read().after + 1);
  }

 private:
  void scan(HistoryPosition position) {
    if (!host_->fetches()->try_acquire_ahead()) return finish(make_status(StatusCode::busy));
    start_ = history_piece_key(area_, position, pieces_);
    ScanRequest request{};
    request.struct_size = sizeof(request);
    request.partition = replica_->group_number();
    request.start = view_of(start_);
    request.end = view_of(end_);
    request.max_items = kChangesPageItems;
    request.max_bytes = std::max<uint64_t>(kChangesPageBytes, set_.size());
    host_->storage()->submit_scan(host_->loop(), &request, this);
  }

  void page(Status status, const ScanItem* items, uint32_t count, bool more) noexcept override {
    host_->fetches()->release();
    if (!replica_->has_data_of(data_id_) || !replica_->machine()->history().known()) {
      return finish(make_status(StatusCode::cancelled));
    }
    if (!status.ok()) return finish(status);
    // The history may have been trimmed during the scan.
    const Area* area = replica_->machine()->history().table().find(page_.read().area);
    if (!area || area->complete_after > page_.read().after) {
      page_.set_compacted();
      return reply();
    }
    take(items, count, more);
  }

  void take(const ScanItem* items, uint32_t count, bool more) {
    const Status malformed = make_status(StatusCode::corruption, "malformed watch history");
    HistoryPosition position = 0;
    for (uint32_t i = 0; i < count; ++i) {
      uint32_t piece = 0;
      const std::string_view record = text_of(items[i].value);
      if (!decode_history_piece_key(items[i].key, &position, &piece) || piece != pieces_++ ||
          record.empty()) {
        return finish(malformed);
      }
      set_.append(record.substr(1));
      if (record.front() != 0) continue;
      pieces_ = 0;
      has_whole_set_ = true;
      if (!page_.add(position, Buffer::copy_of(std::exchange(set_, {})))) return reply();
    }
    if (!more || count == 0) return pieces_ == 0 ? reply() : finish(malformed);
    if (!has_whole_set_) return scan(position);
    page_.end_before(pieces_ == 0 ? position + 1 : position);
    reply();
  }

  void reply() { finish(reply_with_page(host_, *replica_, operation_, page_.result())); }

  void finish(Status status) {
    const WatchReadDone done = std::move(done_);
    delete this;
    done(status);
  }

  RouteHost* const host_;
  ShardReplica* const replica_;
  Operation* const operation_;
  ChangesPage page_;
  WatchReadDone done_;
  const uint64_t data_id_;
  uint8_t area_ = 0;
  std::string start_;
  std::string end_;
  std::string set_;  // the pieces that were read of the next one
  uint32_t pieces_ = 0;
  bool has_whole_set_ = false;
};

// If not, the caller asks again later. A consensus plugin need not give a new leader an entry to
// apply.
bool knows_history(ShardReplica* replica) {
  if (replica->machine()->history().known()) return true;
  if (replica->leads() && replica->status().applied_index == replica->status().last_index) {
    replica->machine()->load_history();
  }
  return false;
}

// Nothing if the part has no news up to `applied`. Otherwise its page, or no bytes if that is not
// in memory or exceeds `room_bytes`.
std::optional<Buffer> news_of_part(const AppliedHistory& history, const PollPart& part,
                                   HistoryPosition applied, uint64_t room_bytes) {
  if (applied < part.after) return std::nullopt;
  const Area* area = history.table().find(part.area);
  // The table is ahead of `applied` while a batch waits for the engine.
  if (area && std::min(area->newest(), applied) <= part.after) return std::nullopt;
  if (!area || part.after < area->created || !history.tail().reaches(part.after)) return Buffer();
  ChangesPage page({std::string(part.area), {std::string(part.prefix)}, part.after}, applied);
  page.add_from(history.tail(), area->number);
  if (page.is_empty()) return std::nullopt;
  return page.bytes() > room_bytes ? Buffer() : encode_watch_page(page.result());
}

// Returns false if the poll's time is over. It has found no event up to `through`.
bool park_poll(PollProgress* poll, const WatchRead& read, HistoryPosition through,
               uint64_t now_ns) {
  const uint64_t end_ns = poll->since_ns + read.wait_ms * kNsPerMs;
  if (now_ns >= end_ns) return false;
  poll->through = through;
  poll->wake_ns = end_ns;
  return true;
}

bool serve_joint_poll(RouteHost* host, const ShardReplica& replica, Operation* operation,
                      const WatchRead& read, const WatchReadDone& done) {
  auto& poll = operation->read_as<PollProgress>();
  WatchPage page{history_position(replica.machine()->position())};
  std::vector<Buffer> pages;
  uint64_t room_bytes = kChangesPageBytes;
  for (size_t i = 0; i < read.parts.size(); ++i) {
    PollPart part = read.parts[i];
    part.after = std::max(part.after, poll.through);
    auto news = news_of_part(replica.machine()->history(), part, page.through, room_bytes);
    if (!news) continue;
    room_bytes -= std::min(room_bytes, news->size());
    page.sets.push_back({i, pages.emplace_back(std::move(*news)).view()});
  }
  if (pages.empty() && park_poll(&poll, read, page.through, host->loop()->now_ns())) return false;
  done(reply_with_page(host, replica, operation, std::move(page)));
  return true;
}

}  // namespace

Status reply_with_page(RouteHost* host, const ShardReplica& replica, Operation* operation,
                       WatchPage page) {
  const uint64_t now_ns = host->loop()->now_ns();
  page.age_ms = age_ms(operation->current_at_ns, now_ns);
  if (const auto* poll = std::get_if<PollProgress>(&operation->read().of_kind)) {
    page.waited_ms = (now_ns - poll->since_ns) / kNsPerMs;
  }
  // A quiescent leader has no recent proof, but it steps down once its quorum has been silent for
  // an election timeout. A long wait may have been a pause, in which it could not notice that.
  if (replica.leads() && replica.status().asleep != 0) {
    const uint64_t timeout_ms = host->topology().election_timeout_ns / kNsPerMs;
    page.age_ms = std::min(page.age_ms, timeout_ms);
    page.waited_ms = std::min(page.waited_ms, timeout_ms);
  }
  Buffer bytes = encode_watch_page(page);
  host->fetches()->spend(bytes.size());
  TransitMemory* transit = host->transit_memory();
  if (bytes.size() > TransitMemory::kSmallResultBytes && transit->free_bytes() == 0) {
    return make_status(StatusCode::busy);
  }
  operation->value = transit->charge(std::move(bytes));
  return ok_status();
}

Status serve_watch_start(RouteHost* host, ShardReplica* replica, Operation* operation) {
  WatchRead read;
  decode_watch_read(operation->payload.view(), &read);
  AppliedHistory& history = replica->machine()->history();
  if (!knows_history(replica)) return make_status(StatusCode::cancelled);
  WatchPage page{history_position(replica->machine()->position())};
  const HistoryTable& table = history.table();
  if (const Area* area = table.find(read.area)) page.own_area = area->complete_after;
  if (const Area* area = table.find("")) page.catch_all_area = area->complete_after;
  page.areas_full = history.is_crowded(replica->status().term);
  history.note_read(read.area, replica->status().term);
  return reply_with_page(host, *replica, operation, std::move(page));
}

bool serve_watch_changes(RouteHost* host, ShardReplica* replica, Operation* operation,
                         const WatchReadDone& done) {
  AppliedHistory& history = replica->machine()->history();
  if (!knows_history(replica)) return false;
  WatchRead read;
  decode_watch_read(operation->payload.view(), &read);
  auto& poll = operation->read_as<PollProgress>();
  read.after = std::max(read.after, poll.through);
  const uint64_t now_ns = host->loop()->now_ns();
  if (poll.since_ns == 0) poll.since_ns = now_ns;
  if (read.wait_ms != 0) history.follow();
  history.note_read(read.area, replica->status().term);
  for (const PollPart& part : read.parts) history.note_read(part.area, replica->status().term);
  if (!read.parts.empty()) return serve_joint_poll(host, *replica, operation, read, done);

  const HistoryPosition applied = history_position(replica->machine()->position());
  ChangesPage page(read, std::max(read.after, std::min(read.until, applied)));
  const Area* area = history.table().find(read.area);
  const bool in_memory = area && area->created <= read.after && history.tail().reaches(read.after);
  if (applied < read.after) {
    // A new or deposed leader may lack even the area.
    GREY_MARK("watch: a watch is ahead of the leader");
  } else if (in_memory) {
    page.add_from(history.tail(), area->number);
  } else if (!area || area->complete_after > read.after) {
    page.set_compacted();
  } else if (area->newest() > read.after && applied > read.after) {
    operation->state = OperationState::fetching;
    (new StoredChanges(host, replica, operation, std::move(page), done))->start(*area);
    return true;
  }
  if (page.is_empty() && park_poll(&poll, read, page.through(), now_ns)) return false;
  done(reply_with_page(host, *replica, operation, page.result()));
  return true;
}

}  // namespace grey::kv
