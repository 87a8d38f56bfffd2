#include "backup/journal_page.h"

#include <algorithm>
#include <span>
#include <utility>
#include <vector>

#include "backup/open_txns.h"
#include "layout/field_codec.h"
#include "runtime/engine_pages.h"
#include "shard/journal_records.h"

namespace grey::kv {
namespace {

constexpr uint64_t kJournalPageBytes = 512 << 10;
constexpr uint32_t kJournalPagePieces = 8192;

Status add_journal_writes(ByteView joined, SlotRange slots, backup::PartBuilder* builder) {
  std::vector<WriteOp> writes;
  if (!decode_journal_writes(joined, &writes)) {
    return make_status(StatusCode::corruption, "malformed journal record");
  }
  for (const WriteOp& write : writes) {
    if (write.key.data[0] != kDataPrefix || !is_in_slots(write.key, slots)) continue;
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

// The listing of open transactions follows as `rest`.
constexpr auto kLinkListingFields = [](auto& codec, Is<LinkListing> auto& listing, auto& rest) {
  codec(listing.time, listing.is_point, listing.after, listing.changed);
  codec.rest(rest);
};

LinkListing link_listing_of(const JournalTable& table, const FenceId& fence, ShardTime time) {
  const auto reader = std::ranges::find_if(
      table.readers, [&](const JournalReader& each) { return each.points.back().id == fence; });
  const bool is_point = reader != table.readers.end();
  const uint64_t after = is_point ? reader->acknowledged().revision : 0;
  return {time, is_point, after, table.last_change > after};
}

}  // namespace

bool take_link_listing(ByteView* bytes, LinkListing* out) {
  return decode_fields(*bytes, kLinkListingFields, out, bytes);
}

Async<ViewPage> list_for_link(Scope* scope, FencedView view, FenceId fence) {
  EnginePages records(scope, view.view.get(), journal_table_key(), journal_table_key() + '\0');
  records.retries_busy = false;
  if (!co_await records.next()) co_return unreadable_page(records.status());
  JournalTable table;
  if (!records.items().empty()) {
    const Status status = decode_journal_table(records.items().front().value, &table);
    if (!status.ok()) co_return unreadable_page(status);
  }
  ViewPage page = co_await list_open_txns(scope->loop(), view.view.get());
  const LinkListing listing = link_listing_of(table, fence, view.time);
  page.part = encode_fields(kLinkListingFields, listing, view_of(page.part));
  co_return page;
}

// A page ends with a whole write, so that the next one needs no state.
Async<ViewPage> read_journal_page(Host* host, Scope* scope, StorageView* view, uint32_t shard,
                                  SlotRange slots, std::string start) {
  EnginePages pages(scope, view, std::max(start, journal_key_after(0)), journal_end_key());
  pages.max_items = kJournalPagePieces;
  pages.max_bytes = kJournalPageBytes;
  pages.retries_busy = false;
  const auto ends_write = [](const ScanItem& piece) { return !journal_piece_continues(piece.key); };
  std::string joined;
  ViewPage page;
  for (bool is_whole = false; !is_whole && pages.more();) {
    if (!co_await pages.next()) co_return unreadable_page(pages.status());
    const std::span<const ScanItem> pieces = pages.items();
    const auto last_end = std::find_if(pieces.rbegin(), pieces.rend(), ends_write);
    is_whole = last_end != pieces.rend();
    const size_t count = is_whole ? static_cast<size_t>(pieces.rend() - last_end) : pieces.size();
    for (const ScanItem& piece : pieces.first(count)) joined.append(text_of(piece.value));
    page.more = pages.more() || count < pieces.size();
    if (count != 0) page.last = string_of(pieces[count - 1].key) + '\0';
  }
  backup::PartBuilder builder;
  const Status status = add_journal_writes(view_of(joined), slots, &builder);
  if (!status.ok()) co_return unreadable_page(status);
  std::string().swap(joined);  // it may hold a large value
  co_return co_await pack_view_page(host, scope->loop(), shard, std::move(builder),
                                    std::move(page));
}

}  // namespace grey::kv
