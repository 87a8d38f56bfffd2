#include "request/folder_listing.h"

#include <algorithm>
#include <deque>
#include <numeric>
#include <utility>

#include "grey/glue/mark.h"
#include "request/folder_cursor.h"
#include "request/range.h"
#include "runtime/own_identity.h"

namespace grey::kv {
namespace {

// Deletes itself after its response. It never waits for memory: it ends the page early, or leaves
// the request to a RangeJob.
class FolderJob final : private RangeScans {
 public:
  FolderJob(Router* router, const KvRangeRequest& request, const KvFolderLevel& level,
            Ref<MemoryAccount> account, KvDemand* demand, KvRangeDone* done)
      : RangeScans(router, request, demand),
        plain_request_(request),
        level_(level),
        account_(std::move(account)),
        done_(done),
        last_round_ns_(std::min(deadline_ns_, router->own_loop()->now_ns() + kPageTimeNs)),
        ticket_(router->listings()->begun(RangeJob::load_of(router, part_count(), level.limit))) {
    const uint64_t share_bytes =
        std::min(kChunkBytes, kAllChunksBytes / part_count()) + request.max_bytes / part_count();
    arguments_.max_bytes = std::min({request.max_bytes, share_bytes, level.limit * kEntryBytes});
    arguments_.reverse = request.reverse != 0;
    arguments_.keys_only = request.keys_only != 0;
    arguments_.start = view_of(start_);
    arguments_.end = view_of(end_);
    arguments_.separator = level.separator;
    arguments_.prefix_size = level.prefix_size;
  }

  void run() {
    memory_.open(router_->results(), account_.get());
    if (!memory_.reserve_spare(part_count() * arguments_.max_bytes)) {
      arguments_.max_bytes = std::min(arguments_.max_bytes, kScarceChunksBytes / part_count());
      if (!memory_.keep(part_count() * arguments_.max_bytes)) return respond(true);
    }
    parts_.assign(part_count(), Part(arguments_));
    std::vector<uint32_t> all(part_count());
    std::iota(all.begin(), all.end(), 0);
    start_round(std::move(all), RangeJob::kWindow);
  }

 private:
  static constexpr uint64_t kPageTimeNs = 1'000'000'000;
  static constexpr uint64_t kChunkBytes = 32 << 10;  // beyond a shard's share of the page
  static constexpr uint64_t kAllChunksBytes = 4 << 20;
  static constexpr uint64_t kScarceChunksBytes = 1 << 20;
  static constexpr uint64_t kEntryBytes = 4 << 10;
  static constexpr double kRoundEntries = 16'384;  // bounds the time of one merge
  static constexpr double kChunkGrowth = 8;

  struct Chunk {
    Buffer bytes;
    ScanPage page;
  };
  struct Part {
    explicit Part(const ScanArguments& arguments) : unread(arguments) {}
    size_t buffered() const { return current.page.items.size() - next; }
    const KvItem& head() const { return current.page.items[next]; }

    Chunk current;
    Chunk ahead;      // empty if `current` is
    size_t next = 0;  // in `current`
    FolderCursor unread;
    bool more = true;  // `unread` may have entries
    bool needs_whole_value = false;
    uint32_t merged = 0;
  };
  enum class MergeEnd { range_complete, page_complete, needs_chunks };

  ~FolderJob() { router_->listings()->ended(ticket_); }

  // How many entries of the rest of the page the shard probably has.
  double expected_entries(const Part& part) const {
    const auto listed = static_cast<double>(items_.size());
    if (items_.empty()) return static_cast<double>(level_.limit) / part_count();
    return part.merged * std::min((level_.limit - listed) / listed, kChunkGrowth);
  }

  Buffer prepare_scan(uint32_t index) override {
    Part& part = parts_[index];
    const double mean = std::clamp(expected_entries(part) - static_cast<double>(part.buffered()),
                                   0.0, kRoundEntries / part_count());
    ScanArguments arguments = arguments_;
    // The chunk may start with the folder that is last in the page.
    arguments.limit = static_cast<uint32_t>(
        std::min<uint64_t>(RangeJob::items_with_margin(mean), level_.limit - items_.size() + 1));
    arguments.start = part.unread.start();
    arguments.end = part.unread.end();
    arguments.whole = std::exchange(part.needs_whole_value, false);
    return encode_scan_arguments(arguments);
  }

  void scanned(uint32_t index, Buffer result) override {
    lacks_memory_ = lacks_memory_ || !memory_.keep(held_bytes() + result.size());
    if (lacks_memory_) return;
    Chunk chunk{std::move(result), {}};
    if (!decode_scan_page(chunk.bytes.view(), &chunk.page)) return fail(KvCode::internal);
    Part& part = parts_[index];
    part.more = false;
    if (chunk.page.items.empty()) return;
    const std::string_view last = text_of(chunk.page.items.back().key);
    if (chunk.page.withheld) {
      part.unread.move_to(last);
    } else if (folder_of(last, arguments_).empty()) {
      part.unread.skip_key(last);
    } else {
      part.unread.skip_prefix(last);
    }
    part.more = chunk.page.withheld || (chunk.page.more && !part.unread.at_end());
    chunk_bytes_ += chunk.bytes.size();
    (part.buffered() == 0 ? part.current : part.ahead) = std::move(chunk);
  }

  void round_ended() override {
    if (has_failed() || lacks_memory_) return respond(true);
    const MergeEnd end = merge();
    if (end != MergeEnd::needs_chunks) return respond(end == MergeEnd::page_complete);
    if (!items_.empty() && router_->own_loop()->now_ns() >= last_round_ns_) return respond(true);
    std::vector<uint32_t> round;
    uint64_t bytes = held_bytes();
    for (uint32_t index = 0; index < part_count(); ++index) {
      if (!needs_chunk(parts_[index])) continue;
      round.push_back(index);
      bytes += arguments_.max_bytes;
      if (parts_[index].needs_whole_value) bytes += router_->max_value_bytes();
    }
    memory_.trim(bytes);
    if (!memory_.keep(bytes)) return respond(true);
    GREY_MARK("folders: a shard continues with another chunk");
    start_round(std::move(round), RangeJob::kWindow);
  }

  // Shards that will soon run out share the round of the one that has.
  bool needs_chunk(const Part& part) const {
    if (!part.more || part.current.page.withheld || !part.ahead.page.items.empty()) return false;
    return part.buffered() <= part.next &&
           static_cast<double>(part.buffered()) <= expected_entries(part);
  }

  // Extends the page while the next entry of every shard is known.
  MergeEnd merge() {
    using Head = std::pair<std::string_view, Part*>;
    const auto is_later = [this](const Head& a, const Head& b) {
      return arguments_.reverse ? a.first < b.first : b.first < a.first;
    };
    std::vector<Head> heap;
    for (Part& part : parts_) {
      if (part.buffered() != 0) heap.emplace_back(text_of(part.head().key), &part);
    }
    std::ranges::make_heap(heap, is_later);
    while (!heap.empty()) {
      std::ranges::pop_heap(heap, is_later);
      Part& part = *heap.back().second;
      heap.pop_back();
      if (part.current.page.withheld) {
        if (!has_space(arguments_.max_bytes)) return MergeEnd::page_complete;
        GREY_MARK("folders: a large value is read separately");
        part.needs_whole_value = true;
      } else if (!append(part.head())) {
        return MergeEnd::page_complete;
      }
      advance(&part);
      if (part.buffered() != 0) {
        heap.emplace_back(text_of(part.head().key), &part);
        std::ranges::push_heap(heap, is_later);
      } else if (part.more) {
        return has_space(0) ? MergeEnd::needs_chunks : MergeEnd::page_complete;
      }
    }
    return MergeEnd::range_complete;
  }

  void advance(Part* part) {
    ++part->merged;
    if (++part->next < part->current.page.items.size()) return;
    chunk_bytes_ -= part->current.bytes.size();
    part->current = std::exchange(part->ahead, Chunk());
    part->next = 0;
  }

  uint64_t held_bytes() const { return chunk_bytes_ + page_bytes_; }

  bool has_space(uint64_t bytes) const {
    return items_.empty() ||
           (items_.size() < level_.limit && page_bytes_ + bytes <= plain_request_.max_bytes);
  }

  // False if the entry belongs on the next page.
  bool append(KvItem item) {
    if (!items_.empty() && text_of(items_.back().key) == text_of(item.key)) return true;
    if (!has_space(item.key.size + item.value.size)) return false;
    page_bytes_ += item.key.size + item.value.size;
    item.key = view_of(copies_.emplace_back(text_of(item.key)));
    if (item.value.size != 0) item.value = view_of(copies_.emplace_back(text_of(item.value)));
    items_.push_back(item);
    return true;
  }

  // After progress, a failure only shortens the page. If it lasts, the next page reports it.
  void respond(bool more) {
    parts_.clear();
    memory_.trim(page_bytes_);
    if (!items_.empty()) fail(KvCode::ok);
    if (const auto request = request_after_split()) {
      (new FolderJob(router_, *request, level_, account_, demand(), done_))->run();
    } else if (items_.empty() && more && !has_failed()) {  // for lack of memory
      RangeJob::start_admitted(router_, plain_request_, account_.get(), demand(), done_);
    } else {
      const auto count = static_cast<uint32_t>(items_.size());
      if (!has_failed()) router_->listings()->page_ended(count);
      const Outcome outcome = conclude();
      done_->done(outcome.code, outcome.message, items_.data(), count, more && !has_failed(),
                  outcome.age_ms);
    }
    delete this;
  }

  const KvRangeRequest plain_request_;
  const KvFolderLevel level_;
  const Ref<MemoryAccount> account_;
  KvRangeDone* const done_;
  const uint64_t last_round_ns_;
  const ListingQueue::Ticket ticket_;
  ScanArguments arguments_;
  std::vector<Part> parts_;
  uint64_t chunk_bytes_ = 0;
  ResultMemory memory_;
  bool lacks_memory_ = false;  // a chunk was dropped

  std::vector<KvItem> items_;  // borrow from copies_
  std::deque<std::string> copies_;
  uint64_t page_bytes_ = 0;
};

// A scan stores nothing, so a new cluster need not wait for its feature level.
bool members_scan_folders(Router* router) {
  const Topology& topology = *router->current_topology();
  const ControlState& control = *topology.control;
  if (control.cluster.level >= kFolderScanLevel) return true;
  if (control.revision != 0 && control.cluster.next_level < kFolderScanLevel) return false;
  const Identity own = own_identity(router->host());
  const auto has_own_version = [&](const Member* member) {
    PeerInfo peer{};
    peer.struct_size = sizeof(peer);
    return member->number == topology.own_number ||
           (router->host()->peers()->info(member->number, &peer) &&
            std::string_view(peer.version) == own.version);
  };
  return own.highest_level >= kFolderScanLevel &&
         std::ranges::all_of(topology.members, has_own_version);
}

}  // namespace

void list_folders(Router* router, const KvRangeRequest& request, const KvFolderLevel& level,
                  MemoryAccount* account, KvDemand* demand, KvRangeDone* done) {
  if (level.separator.size == 0 || level.limit == 0 || !router->serving() ||
      !members_scan_folders(router)) {
    return RangeJob::start(router, request, account, demand, done);
  }
  admit_range(
      router, request, demand,
      [router, level, payer = Ref<MemoryAccount>::share(account), demand, done](const auto& timed) {
        (new FolderJob(router, timed, level, payer, demand, done))->run();
      },
      [done](KvCode code) {
        done->done(code, usual_message(code), nullptr, 0, false, kAgeUnknown);
      });
}

}  // namespace grey::kv
