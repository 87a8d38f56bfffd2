// A page of a frozen view, packed as a part of a backup.
#ifndef GREY_SERVICE_KV_VIEW_PAGE_H_
#define GREY_SERVICE_KV_VIEW_PAGE_H_

#include <string>

#include "grey/backup/part.h"
#include "grey/host.h"
#include "layout/slots.h"
#include "runtime/scope.h"
#include "shard/fence.h"
#include "shard/value_record.h"

namespace grey::kv {

// Numbers of the wire.
enum class ViewPageStatus : uint8_t {
  ok = 0,
  missing = 1,  // there is no such view here, yet or any more
  busy = 2,     // ask again later
  failed = 3,   // the engine cannot read it
};

// The kind of file that a page is for. Numbers of the wire; the last two need feature level 4.
enum class PageForm : uint8_t { backup = 0, base = 1, increment = 2 };

inline constexpr SlotRange kAllSlots{0, kSlots};

// Whether the user's key with this engine key is in one of the slots.
inline bool is_in_slots(ByteView engine_key, SlotRange slots) {
  return slots == kAllSlots || slots.contains(slot_of({engine_key.data + 1, engine_key.size - 1}));
}

// What the engine's status for a scan of a view means.
ViewPageStatus status_of(StatusCode code);

struct ViewPage {
  ViewPageStatus status = ViewPageStatus::ok;
  bool more = false;           // the view goes on behind `last`
  std::string last;            // engine key
  std::string part;            // see backup::PartBuilder; empty: there was nothing
  Status fault = ok_status();  // of the read; not sent to other nodes
};

inline ViewPage unreadable_page(Status status) {
  return {status_of(status.code), false, {}, {}, status};
}

// Reads what stands behind the engine key `after` ("": from the beginning), about half a MiB of it
// or one value. Packed on a worker. On the view's loop.
Async<ViewPage> read_view_page(Host* host, Scope* scope, FencedView view, uint32_t shard,
                               std::string after, PageForm form, SlotRange slots);

// A key as a base or an increment has it. It borrows from the arguments.
backup::Item link_item(ByteView engine_key, const ValueRecord& record);
// Makes the builder's items the page's part, on a worker.
Async<ViewPage> pack_view_page(Host* host, Loop* loop, uint32_t shard, backup::PartBuilder builder,
                               ViewPage page);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_VIEW_PAGE_H_
