#include "calls/event_batch.h"

#include <algorithm>

#include "calls/rpc_call.h"
#include "grey/glue/wire.h"

namespace grey::etcd {

namespace {

// etcd's default request limit, which its clients are sure to accept.
constexpr uint64_t kFragmentBytes = 3 << 19;
constexpr uint64_t kEventOverheadBytes = 128;

uint64_t event_bytes(const KvVersionedEvent& event) {
  return kEventOverheadBytes + 2 * event.item.key.size + event.item.value.size +
         event.previous.value.size;
}

void write_event(const KvVersionedEvent& event, MessageWriter<Message::watch_response>* response) {
  MessageWriter<Message::event> out(response, "events");
  out.integer("type", event.item.version == 0);
  {
    MessageWriter<Message::key_value> kv(&out, "kv");
    write_item(event.item, &kv);
  }
  if (event.previous.version == 0) return;
  MessageWriter<Message::key_value> previous(&out, "prev_kv");
  write_item(event.previous, &previous);
}

}  // namespace

EventBatch::EventBatch(std::span<const KvVersionedEvent> events, const WatchOptions& options)
    : options_(options) {
  for (const KvVersionedEvent& event : events) {
    if (event.item.version == 0 ? options.skips_deletes : options.skips_puts) continue;
    wanted_.push_back(&event);
    bytes_ += event_bytes(event);
  }
}

// A watch's range has no gaps, so the outermost keys and revisions determine all events between.
std::string EventBatch::id() const {
  const auto key_of = [](const KvVersionedEvent* event) { return text_of(event->item.key); };
  const auto has_previous = [](const KvVersionedEvent* event) {
    return event->previous.version != 0;
  };
  const auto [lowest, highest] = std::ranges::minmax(wanted_, {}, key_of);
  std::string id;
  WireWriter writer(&id);
  writer.number(static_cast<uint64_t>(wanted_.front()->item.mod_revision));
  writer.number(static_cast<uint64_t>(wanted_.back()->item.mod_revision));
  writer.number(static_cast<uint64_t>(std::ranges::count_if(wanted_, has_previous)));
  writer.number(bytes_);
  for (const bool option : {options_.skips_puts, options_.skips_deletes, options_.fragments}) {
    writer.number(static_cast<uint8_t>(option));
  }
  writer.bytes(lowest->item.key);
  writer.bytes(highest->item.key);
  return id;
}

void EventBatch::write(MessageWriter<Message::watch_response>* response) const {
  for (const KvVersionedEvent* event : wanted_) write_event(*event, response);
}

std::vector<std::string> EventBatch::fragments() const {
  std::vector<std::string> all;
  for (auto next = wanted_.begin(); next != wanted_.end();) {
    auto end = next + 1;
    uint64_t bytes = event_bytes(**next);
    while (end != wanted_.end() &&
           (!options_.fragments || bytes + event_bytes(**end) <= kFragmentBytes)) {
      bytes += event_bytes(**end++);
    }
    std::string& fields = all.emplace_back();
    fields.reserve(bytes);
    MessageWriter<Message::watch_response> out(&fields);
    for (; next != end; ++next) write_event(**next, &out);
    out.integer("fragment", end != wanted_.end());
  }
  return all;
}

}  // namespace grey::etcd
