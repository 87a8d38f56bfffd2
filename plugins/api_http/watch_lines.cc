#include "watch_lines.h"

#include <algorithm>
#include <span>
#include <utility>

#include "grey/common/text.h"
#include "grey/glue/string_buffer.h"
#include "response.h"

namespace grey::http {
namespace {

// Clients buffer whole lines, so batches are merged only while little is waiting.
constexpr uint64_t kMergedLineBytes = 32 << 10;
// A piece is freed only when all of it has been taken.
constexpr size_t kPieceBytes = 32 << 10;
constexpr size_t kTypicalLineBytes = 512;

}  // namespace

void WatchLines::add_events(const KvEventBatch& batch) {
  const bool is_txn = batch.txn_shards != 0;
  const bool listed = batch.listed != 0;
  if (is_txn || listed != events_are_listed_ || size() >= kMergedLineBytes) end_events();
  for (const KvEvent& event : std::span(batch.events, batch.count)) add_event(event);
  events_are_listed_ = listed;
  events_token_ = text_of(batch.token);
  if (is_txn) end_events(&batch);
}

void WatchLines::add_event(const KvEvent& event) {
  if (std::exchange(in_events_, true)) {
    text_ += ',';
  } else {
    begin_line();
    text_ += R"({"events":[)";
  }
  if (!WatchMemory::is_large(event)) {
    text_ += memory_->small_event(event);
    if (text_.size() >= kPieceBytes) queue_text();
    return;
  }
  text_ += event_head(event);
  queue_text();
  const Buffer value = memory_->large_value(event);
  queued_.push_back({value, true});
  queued_bytes_ += value.size();
  shared_bytes_ += value.size();
  text_ += event_tail(event);
}

void WatchLines::end_events(const KvEventBatch* txn) {
  if (!std::exchange(in_events_, false)) return;
  text_ += ']';
  if (txn) {
    text_.append(R"(,"txn":{"id":)").append(json_string(text_of(txn->txn_id)));
    text_.append(R"(,"shards":)").append(std::to_string(txn->txn_shards)).append("}");
  }
  if (events_are_listed_) text_ += R"(,"initial":true)";
  if (!events_token_.empty()) text_.append(R"(,"token":")").append(events_token_).append("\"");
  text_ += '}';
  end_line(events_token_);
}

void WatchLines::add_progress(std::string_view token, uint64_t behind_ms, bool synced) {
  end_events();
  begin_line();
  text_ += '{';
  if (!token.empty()) text_.append(R"("token":")").append(token).append("\",");
  text_ += R"("behind_ms":)";
  text_ += behind_ms == kAgeUnknown ? "null" : std::to_string(behind_ms);
  text_ += synced ? R"(,"synced":true})" : "}";
  end_line(token);
}

void WatchLines::add_error(KvCode code, std::string_view message) {
  end_events();
  begin_line();
  text_ += error_text(status_of(code), code_text(code), message);
  end_line("");
}

void WatchLines::begin_line() {
  if (text_.empty()) text_.reserve(kTypicalLineBytes);
  if (format_ == WatchFormat::server_sent_events) text_ += "data: ";
}

// The fields of a server-sent event may come in any order, and the token is known last.
void WatchLines::end_line(std::string_view token) {
  text_ += '\n';
  if (format_ != WatchFormat::server_sent_events) return;
  if (!token.empty()) text_.append("id: ").append(token).append("\n");
  text_ += '\n';
}

void WatchLines::queue_text() {
  if (text_.empty()) return;
  queued_bytes_ += text_.size();
  queued_.push_back({StringOwner::wrap(std::exchange(text_, {})), false});
}

Buffer WatchLines::take(uint64_t max_bytes) {
  end_events();
  if (queued_.empty()) queue_text();
  Piece& first = queued_.front();
  Buffer taken = first.bytes.slice(0, std::min(max_bytes, first.bytes.size()));
  first.bytes = first.bytes.slice(taken.size(), first.bytes.size() - taken.size());
  queued_bytes_ -= taken.size();
  if (first.is_shared) shared_bytes_ -= taken.size();
  if (first.bytes.empty()) queued_.pop_front();
  return taken;
}

}  // namespace grey::http
