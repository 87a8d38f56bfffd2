#include "backup/journal_page.h"

#include <algorithm>
#include <memory>
#include <span>
#include <utility>
#include <vector>

#include "backup/open_txns.h"
#include "shard/journal_records.h"

namespace grey::kv {
namespace {

constexpr uint64_t kJournalPageBytes = 512 << 10;
constexpr uint32_t kJournalPagePieces = 8192;

// One page of a view's records in a range. Deletes itself.
class RangeRead final : private ScanDone {
 public:
  using Done = std::function<void(Status, std::span<const ScanItem>, bool more)>;

  static void start(Loop* loop, const Ref<StorageView>& view, std::string start, std::string end,
                    Done done) {
    auto* read = new RangeRead(view, std::move(start), std::move(end), std::move(done));
    ScanRequest request{};
    request.struct_size = sizeof(request);
    request.start = view_of(read->start_);
    request.end = view_of(read->end_);
    request.max_items = kJournalPagePieces;
    request.max_bytes = kJournalPageBytes;
    view->submit_scan(loop, &request, read);
  }

 private:
  RangeRead(Ref<StorageView> view, std::string start, std::string end, Done done)
      : view_(std::move(view)),
        start_(std::move(start)),
        end_(std::move(end)),
        done_(std::move(done)) {}

  void page(Status status, const ScanItem* items, uint32_t count, bool more) noexcept override {
    const std::unique_ptr<RangeRead> self(this);
    done_(status, {items, status.ok() ? count : 0}, more);
  }

  const Ref<StorageView> view_;
  const std::string start_;
  const std::string end_;
  const Done done_;
};

ViewPage unreadable_page(Status status) {
  return {status_of(status.code), false, {}, {}, status};
}

// A page ends with a whole write, so that the next one needs no state.
class JournalPageReader final : public std::enable_shared_from_this<JournalPageReader> {
 public:
  JournalPageReader(Host* host, Loop* loop, Ref<StorageView> view, uint32_t shard, SlotRange slots,
                    std::function<void(ViewPage)> done)
      : host_(host),
        loop_(loop),
        view_(std::move(view)),
        shard_(shard),
        slots_(slots),
        done_(std::move(done)) {}

  void read_from(std::string start) {
    RangeRead::start(loop_, view_, std::move(start), journal_end_key(),
                     [self = shared_from_this()](Status status, auto pieces, bool more) {
                       status.ok() ? self->take(pieces, more)
                                   : self->done_(unreadable_page(status));
                     });
  }

 private:
  void take(std::span<const ScanItem> pieces, bool more) {
    const auto ends_write = [](const ScanItem& piece) {
      return !journal_piece_continues(piece.key);
    };
    const auto last_end = std::find_if(pieces.rbegin(), pieces.rend(), ends_write);
    const bool is_whole = last_end != pieces.rend();
    const size_t count = is_whole ? static_cast<size_t>(pieces.rend() - last_end) : pieces.size();
    for (const ScanItem& piece : pieces.first(count)) joined_.append(text_of(piece.value));
    ViewPage page;
    page.more = more || count < pieces.size();
    if (count != 0) page.last = string_of(pieces[count - 1].key) + '\0';
    if (!is_whole && more) return read_from(std::move(page.last));
    backup::PartBuilder builder;
    if (const Status status = add_writes(&builder); !status.ok()) {
      return done_(unreadable_page(status));
    }
    pack_view_page(host_, loop_, shard_, std::move(builder), std::move(page), std::move(done_));
  }

  Status add_writes(backup::PartBuilder* builder) const {
    std::vector<WriteOp> writes;
    if (!decode_journal_writes(view_of(joined_), &writes)) {
      return make_status(StatusCode::corruption, "malformed journal record");
    }
    for (const WriteOp& write : writes) {
      if (write.key.data[0] != kDataPrefix || !is_in_slots(write.key, slots_)) continue;
      ValueRecord record;  // of an erase: revision 0
      if (write.kind == WriteKind::put) {
        if (const Status status = decode_value_record(write.value, &record); !status.ok()) {
          return status;
        }
      }
      builder->add(link_item(write.key, record));
    }
    return ok_status();
  }

  Host* const host_;
  Loop* const loop_;
  const Ref<StorageView> view_;
  const uint32_t shard_;
  const SlotRange slots_;
  std::function<void(ViewPage)> done_;
  std::string joined_;
};

std::string encode_link_listing(const JournalTable& table, const FenceId& fence, ShardTime time) {
  const auto reader = std::ranges::find_if(
      table.readers, [&](const JournalReader& each) { return each.points.back().id == fence; });
  const bool is_point = reader != table.readers.end();
  const uint64_t after = is_point ? reader->acknowledged().revision : 0;
  std::string bytes;
  WireWriter writer(&bytes);
  writer.number(time);
  writer.number(static_cast<uint8_t>(is_point));
  writer.number(after);
  writer.number(static_cast<uint8_t>(table.last_change > after));
  return bytes;
}

}  // namespace

bool take_link_listing(ByteView* bytes, LinkListing* out) {
  WireReader reader(*bytes);
  *out = {reader.number<uint64_t>(), reader.number<uint8_t>() != 0, reader.number<uint64_t>(),
          reader.number<uint8_t>() != 0};
  *bytes = reader.rest();
  return reader.ok();
}

void list_for_link(Loop* loop, const FencedView& view, const FenceId& fence,
                   std::function<void(ViewPage)> done) {
  const auto loaded = [loop, view, fence, done = std::move(done)](
                          Status status, std::span<const ScanItem> records, bool) {
    JournalTable table;
    if (!records.empty()) status = decode_journal_table(records.front().value, &table);
    if (!status.ok()) return done(unreadable_page(status));
    list_open_txns(loop, view,
                   [done, head = encode_link_listing(table, fence, view.time)](ViewPage page) {
                     page.part.insert(0, head);
                     done(std::move(page));
                   });
  };
  RangeRead::start(loop, view.view, journal_table_key(), journal_table_key() + '\0', loaded);
}

void read_journal_page(Host* host, Loop* loop, const FencedView& view, uint32_t shard,
                       SlotRange slots, const std::string& start,
                       std::function<void(ViewPage)> done) {
  std::make_shared<JournalPageReader>(host, loop, view.view, shard, slots, std::move(done))
      ->read_from(std::max(start, journal_key_after(0)));
}

}  // namespace grey::kv
