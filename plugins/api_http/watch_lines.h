// The lines of one watch stream that have not been handed to the connection yet.
#ifndef GREY_PLUGINS_API_HTTP_WATCH_LINES_H_
#define GREY_PLUGINS_API_HTTP_WATCH_LINES_H_

#include <list>
#include <string>
#include <string_view>

#include "watch_memory.h"

namespace grey::http {

enum class WatchFormat : uint8_t { ndjson, server_sent_events };

class WatchLines {
 public:
  WatchLines(WatchMemory* memory, WatchFormat format) : memory_(memory), format_(format) {}

  // Batches that arrive before the next take() share a line, because a token is larger than most
  // events. A transaction's batch has a line of its own.
  void add_events(const KvEventBatch& batch);
  // `token` may be empty.
  void add_progress(std::string_view token, uint64_t behind_ms, bool synced);
  void add_error(KvCode code, std::string_view message);

  bool empty() const { return size() == 0; }
  uint64_t size() const { return queued_bytes_ + text_.size(); }
  // Without the large values, which WatchMemory counts.
  uint64_t own_bytes() const { return size() - shared_bytes_; }
  // Removes at least one byte and at most `max_bytes` from the front. It must not be empty.
  Buffer take(uint64_t max_bytes);

 private:
  struct Piece {
    Buffer bytes;
    bool is_shared;
  };

  void add_event(const KvEvent& event);
  void begin_line();
  void end_line(std::string_view token);
  void end_events(const KvEventBatch* txn = nullptr);
  void queue_text();

  WatchMemory* const memory_;
  const WatchFormat format_;
  std::list<Piece> queued_;  // comes before `text_`
  uint64_t queued_bytes_ = 0;
  uint64_t shared_bytes_ = 0;  // the part of `queued_bytes_` that is in large values
  std::string text_;
  // The last line is a list of events that can still grow.
  bool in_events_ = false;
  bool events_are_listed_ = false;
  std::string events_token_;
};

}  // namespace grey::http

#endif  // GREY_PLUGINS_API_HTTP_WATCH_LINES_H_
