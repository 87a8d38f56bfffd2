#include "calls/range_call.h"

#include <algorithm>
#include <list>
#include <optional>
#include <utility>

#include "calls/kv_request.h"
#include "grey/common/memory_hold.h"

namespace grey::etcd {

namespace {

using RangeResponse = MessageWriter<Message::range_response>;

// Once a response has begun, a part is asked for again for so many seconds.
constexpr uint32_t kPartAttempts = 30;

uint64_t listed_bytes(const KvVersionedResult& result) {
  constexpr uint64_t kItemOverheadBytes = 64;
  uint64_t bytes = 0;
  for (const KvVersionedItem& item : std::span(result.items, result.item_count)) {
    bytes += kItemOverheadBytes + item.key.size + item.value.size;
  }
  return bytes;
}

void write_listed(const KvVersionedResult& result, RangeResponse* out) {
  for (const KvVersionedItem& item : std::span(result.items, result.item_count)) {
    MessageWriter<Message::key_value> kv(out, "kvs");
    write_item(item, &kv);
  }
}

std::string encode_part(const KvVersionedResult& result) {
  std::string part;
  part.reserve(listed_bytes(result));
  RangeResponse out(&part);
  write_listed(result, &out);
  return part;
}

// A position in a list.
struct ListCursor {
  void pass(const KvVersionedResult& part, uint64_t limit) {
    count = items + part.count;
    items += part.item_count;
    has_more = part.more != 0;
    has_ended = !has_more || items == limit || part.item_count == 0;
    if (!has_ended) key = string_of(part.items[part.item_count - 1].key) + '\0';
  }

  std::string key;
  uint64_t items = 0;  // before it
  bool has_ended = false;
  // These two once it has ended. The count is wrong if filters have dropped keys.
  bool has_more = false;
  uint64_t count = 0;
};

class RangeCall final : public UnaryCall {
 public:
  using UnaryCall::UnaryCall;

  void writable() override { send_parts(); }
  void tick() override {
    if (!std::exchange(retries_, false)) return;
    is_reading_ = false;
    send_parts();
  }

 private:
  void serve(std::string_view request) override {
    KvProgram program;
    const RpcStatus status = decode_kv_request(Message::range_request, request,
                                               endpoint().settings.max_txn_ops, &program);
    if (!status.ok()) return finish(status);
    KvVersionedOperation& range = program.operations.front();
    if (range.end.size != 0) {
      range.flags |= kKvInParts;
      range_ = range;
      start_ = text_of(range.key);
      end_ = text_of(range.end);
    }
    submit(program.operations,
           program.is_serializable ? local_consistency() : KvConsistency::linearizable,
           [this](const KvVersionedResponse& response) { responded(response); });
  }

  void closed() override {
    kept_.clear();
    kept_memory_.close();
  }

  void responded(const KvVersionedResponse& response) {
    if (response.code != KvCode::ok) return fail(response);
    const KvVersionedResult& result = *response.results;
    if (result.more != 0 && result.item_count != range_.limit) return begin_list(response);
    std::string message = new_message(listed_bytes(result));
    RangeResponse out(&message);
    write_header(&out, response.status.revision, response.status.term);
    write_listed(result, &out);
    out.integer("more", result.more);
    out.integer("count", result.count);
    respond(std::move(message));
  }

  void fail(const KvVersionedResponse& response) {
    finish(status_of(response.code, response.message));
  }

  void begin_list(const KvVersionedResponse& response) {
    if (range_.number <= 0) range_.number = response.status.revision;
    {
      RangeResponse out(&kept_.emplace_back());
      write_header(&out, response.status.revision, response.status.term);
    }
    message_bytes_ = kept_.front().size();
    kept_memory_.open(setting().load->memory.get());
    unsent_.key = start_;
    measure(*response.results);
    const bool has_filters = (range_.min_mod_revision | range_.max_mod_revision |
                              range_.min_create_revision | range_.max_create_revision) != 0;
    has_filters ? count_range() : measure_rest();
  }

  // Any replica that has reached the revision has the same keys.
  void read(const ListCursor& from, uint32_t flags, Responded done) {
    KvVersionedOperation range = range_;
    range.flags |= flags;
    range.key = view_of(from.key);
    range.end = view_of(end_);
    if (range.limit != 0) range.limit -= from.items;
    if ((flags & kKvCountOnly) != 0) {
      range.min_mod_revision = range.max_mod_revision = 0;
      range.min_create_revision = range.max_create_revision = 0;
    }
    submit({&range, 1}, KvConsistency::stale, std::move(done));
  }

  void count_range() {
    read({start_}, kKvCountOnly, [this](const KvVersionedResponse& response) {
      if (response.code != KvCode::ok) return fail(response);
      filtered_count_ = response.results->count;
      measure_rest();
    });
  }

  void measure(const KvVersionedResult& result) {
    std::string part = encode_part(result);
    message_bytes_ += part.size();
    const bool follows_kept = unsent_.items == measured_.items;
    measured_.pass(result, range_.limit);
    if (!follows_kept || !try_keep(part.capacity())) return;
    kept_.push_back(std::move(part));
    unsent_ = measured_;
  }

  // Only spare memory, so that lists cannot keep each other from reading their next parts.
  bool try_keep(uint64_t bytes) {
    const uint64_t before = kept_memory_.bytes();
    const uint64_t limit = kept_memory_.account()->limit_bytes();
    if (before + bytes > limit / 4 || !kept_memory_.try_resize(before + bytes + limit / 2)) {
      return false;
    }
    kept_memory_.resize(before + bytes);
    return true;
  }

  void measure_rest() {
    const bool needs_more = !channel()->is_json() || unsent_.items == measured_.items;
    if (measured_.has_ended || !needs_more) {
      channel()->begin_parts(message_bytes_ + encode_tail(measured_).size());
      is_sending_ = true;
      return send_parts();
    }
    read(measured_, 0, [this](const KvVersionedResponse& response) {
      if (response.code != KvCode::ok) return fail(response);
      measure(*response.results);
      measure_rest();
    });
  }

  std::string encode_tail(const ListCursor& end) const {
    std::string tail;
    RangeResponse out(&tail);
    out.integer("more", end.has_more);
    out.integer("count", filtered_count_.value_or(end.count));
    return tail;
  }

  void send_parts() {
    while (is_open() && is_sending_ && !is_reading_ && !channel()->is_blocked()) {
      if (kept_.empty()) return unsent_.has_ended ? end_list() : read_unsent();
      std::string part = std::move(kept_.front());
      kept_.pop_front();
      kept_memory_.resize(kept_memory_.bytes() - std::min(kept_memory_.bytes(), part.capacity()));
      channel()->send_part(std::move(part));
    }
  }

  void read_unsent() {
    kept_memory_.close();
    is_reading_ = true;
    read(unsent_, 0, [this](const KvVersionedResponse& response) {
      const KvCode code = response.code;
      retries_ = (code == KvCode::busy || code == KvCode::no_quorum || code == KvCode::read_only) &&
                 ++failed_attempts_ < kPartAttempts;
      if (retries_) return;
      if (code != KvCode::ok) return fail(response);
      failed_attempts_ = 0;
      is_reading_ = false;
      unsent_.pass(*response.results, range_.limit);
      channel()->send_part(encode_part(*response.results));
      send_parts();
    });
  }

  void end_list() {
    channel()->send_part(encode_tail(measured_.has_ended ? measured_ : unsent_));
    finish();
  }

  // The members are used only for a range of keys.
  KvVersionedOperation range_{};  // its keys are in the next two
  std::string start_;
  std::string end_;
  ListCursor measured_;
  ListCursor unsent_;  // behind the kept parts
  std::list<std::string> kept_;
  MemoryHold kept_memory_;
  uint64_t message_bytes_ = 0;  // before measured_
  std::optional<uint64_t> filtered_count_;
  uint32_t failed_attempts_ = 0;
  bool is_sending_ = false;
  bool is_reading_ = false;
  bool retries_ = false;
};

}  // namespace

constexpr MakeCall kMakeRange = make_call<RangeCall>;

}  // namespace grey::etcd
