#include "calls/range_call.h"

#include <algorithm>
#include <functional>
#include <list>
#include <optional>
#include <utility>

#include "calls/kv_request.h"
#include "calls/list_admission.h"
#include "grey/common/memory_hold.h"
#include "grey/kv_watch.h"

namespace grey::etcd {

namespace {

using RangeResponse = MessageWriter<Message::range_response>;

// A part that is refused for now is asked for again every second, so many times.
constexpr uint32_t kAttemptsWhileMeasuring = 3;
constexpr uint32_t kAttemptsWhileSending = 30;
constexpr uint32_t kMaxRestarts = 3;
// How long a list waits for its first turn, and for other requests to find its size.
constexpr uint64_t kMaxAdmissionWaitNs = 5'000'000'000;
constexpr uint64_t kMaxProbeWaitNs = 1'000'000'000;

// etcd's clients retry a read after UNAVAILABLE, but not after RESOURCE_EXHAUSTED.
RpcStatus too_many_lists() {
  return {GrpcCode::unavailable,
          "too many long lists are in progress on this node; retry, or list in smaller pages"};
}

uint64_t listed_bytes(const KvVersionedResult& result) {
  constexpr uint64_t kItemOverheadBytes = 64;
  uint64_t bytes = 0;
  for (const KvVersionedItem& item : std::span(result.items, result.item_count)) {
    bytes += kItemOverheadBytes + item.key.size + item.value.size;
  }
  return bytes;
}

ListSize size_from_first_part(const KvVersionedResponse& response, uint64_t limit) {
  constexpr uint64_t kMaxPageBytes = 8 << 20;
  const KvVersionedResult& part = *response.results;
  if (part.more == 0 || part.item_count == limit) return ListSize::one_part;
  const bool is_page = limit != 0 && limit <= kMaxPageBytes * part.item_count /
                                                  std::max<uint64_t>(listed_bytes(part), 1);
  return is_page ? ListSize::page : ListSize::many_parts;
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
    if (retry_) std::exchange(retry_, nullptr)();
    const auto waited_ns = [this] { return setting().loop->now_ns() - waits_since_ns_; };
    if (waits_for_probe_ && waited_ns() >= kMaxProbeWaitNs) stop_waiting_for_probe();
    if (!queue_) return;
    queue_->tick();
    const uint64_t limit_ns = std::min(kMaxAdmissionWaitNs, setting().timeout_ns / 2);
    if (is_admitted_ || waited_ns() < limit_ns) return;
    endpoint().refused_lists.fetch_add(1, std::memory_order_relaxed);
    finish(too_many_lists());
  }

 private:
  using PartRead = std::function<void(const KvVersionedResult&)>;

  void serve(std::string_view request) override {
    KvProgram program;
    const RpcStatus status = decode_kv_request(Message::range_request, request,
                                               endpoint().settings.max_txn_ops, &program);
    if (!status.ok()) return finish(status);
    KvVersionedOperation& range = program.operations.front();
    consistency_ = program.is_serializable ? local_consistency() : KvConsistency::linearizable;
    if (range.end.size == 0) {
      return submit({&range, 1}, consistency_,
                    [this](const KvVersionedResponse& response) { responded(response); });
    }
    range.flags |= kKvInParts;
    range_ = range;
    start_ = text_of(range.key);
    end_ = text_of(range.end);
    lists_ = endpoint().lists[setting().loop->index()];
    fingerprint_ = ListAdmission::fingerprint(endpoint().keyspace, range);
    waits_since_ns_ = setting().loop->now_ns();
    waits_for_probe_ = lists_->size_of(fingerprint_) == ListSize::unknown && !try_probe();
    if (!waits_for_probe_) start_list();
  }

  bool try_probe() {
    return lists_->try_probe(fingerprint_, [this, alive = weak_from_this()] {
      if (alive.lock() && waits_for_probe_) stop_waiting_for_probe();
    });
  }

  void stop_waiting_for_probe() {
    waits_for_probe_ = false;
    start_list();
  }

  void start_list() {
    join_queue(lists_->size_of(fingerprint_));
    read_first_part();
  }

  void join_queue(ListSize size) {
    if (queue_ || size < ListSize::page) return;
    queue_ = lists_->queue_for(size);
    place_ = queue_->new_list();
    waits_since_ns_ = setting().loop->now_ns();
  }

  // The range borrows from members. The turn ends after `done`, which may ask for the next one.
  void submit_in_turn(const KvVersionedOperation& range, KvConsistency consistency, uint32_t flags,
                      Responded done) {
    if (!queue_) return submit({&range, 1}, consistency, std::move(done), flags);
    auto start = [=, this, done = std::move(done)](const ListQueue::Turn& turn) {
      set_queued(false);
      is_admitted_ = true;
      const auto responded = [turn, done](const KvVersionedResponse& response) { done(response); };
      submit({&range, 1}, consistency, responded, flags);
    };
    set_queued(true);
    queue_->wait(setting().loop, place_, setting().load->memory.get(), std::move(start));
  }

  // The session must not mistake a list that waits for a turn for a slow client.
  void set_queued(bool is_queued) {
    if (std::exchange(is_queued_, is_queued) == is_queued) return;
    setting().load->queued_lists += is_queued ? 1 : -1;
  }

  void read_first_part() {
    measured_ = unsent_ = {start_};
    is_reading_first_ = true;
    submit_in_turn(range_from(unsent_), consistency_, 0,
                   [this](const KvVersionedResponse& response) {
                     record_size(response);
                     responded(response);
                   });
  }

  // After a failure, the requests that wait for the size must try for themselves.
  void record_size(const KvVersionedResponse& response) {
    is_reading_first_ = false;
    if (response.code != KvCode::ok) {
      return lists_->record(fingerprint_,
                            std::max(lists_->size_of(fingerprint_), ListSize::one_part));
    }
    const ListSize size = size_from_first_part(response, range_.limit);
    join_queue(size);
    lists_->record(fingerprint_, size);
  }

  void abandoned(const KvVersionedResponse& response) override {
    if (is_reading_first_) record_size(response);
  }

  void closed() override {
    retry_ = nullptr;
    waits_for_probe_ = false;
    if (queue_) queue_->cancel(place_);
    set_queued(false);
    drop_kept();
  }

  void drop_kept() {
    kept_.clear();
    if (kept_memory_.account()) set_kept_bytes(0);
    kept_memory_.close();
  }

  void set_kept_bytes(uint64_t bytes) {
    setting().load->listed_bytes += bytes - std::exchange(kept_bytes_, bytes);
    kept_memory_.resize(bytes);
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
    revision_ = range_.number > 0 ? range_.number : response.status.revision;
    {
      RangeResponse out(&kept_.emplace_back());
      write_header(&out, response.status.revision, response.status.term);
    }
    message_bytes_ = kept_.front().size();
    kept_memory_.open(setting().load->memory.get());
    measure(*response.results);
    const bool has_filters = (range_.min_mod_revision | range_.max_mod_revision |
                              range_.min_create_revision | range_.max_create_revision) != 0;
    has_filters ? count_range() : measure_rest();
  }

  KvVersionedOperation range_from(const ListCursor& from) const {
    KvVersionedOperation range = range_;
    range.key = view_of(from.key);
    range.end = view_of(end_);
    if (range.limit != 0) range.limit -= from.items;
    return range;
  }

  // Any replica that has reached the revision has the same keys. The range borrows from members.
  void read(KvVersionedOperation range, const PartRead& done, uint32_t attempt = 1) {
    range.number = revision_;
    const auto responded = [this, range, done, attempt](const KvVersionedResponse& response) {
      const KvCode code = response.code;
      if (code == KvCode::ok) return done(*response.results);
      if ((code == KvCode::busy || code == KvCode::no_quorum || code == KvCode::read_only) &&
          attempt < (is_sending_ ? kAttemptsWhileSending : kAttemptsWhileMeasuring)) {
        retry_ = [this, range, done, attempt] { read(range, done, attempt + 1); };
      } else if (code == static_cast<KvCode>(kKvCompacted) && range_.number <= 0 && !is_sending_ &&
                 restarts_++ < kMaxRestarts) {
        drop_kept();
        read_first_part();
      } else {
        fail(response);
      }
    };
    submit_in_turn(range, KvConsistency::stale, kKvContinuesRead, responded);
  }

  void count_range() {
    KvVersionedOperation count = operation_of(KvVersionedVerb::range);
    count.flags = kKvCountOnly;
    count.key = view_of(start_);
    count.end = view_of(end_);
    read(count, [this](const KvVersionedResult& result) {
      filtered_count_ = result.count;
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
    const uint64_t limit = kept_memory_.account()->limit_bytes();
    if (setting().load->listed_bytes + bytes > limit / 4 ||
        !kept_memory_.try_resize(kept_bytes_ + bytes + limit / 2)) {
      return false;
    }
    set_kept_bytes(kept_bytes_ + bytes);
    return true;
  }

  void measure_rest() {
    // A refusal is possible only before the response begins.
    const bool needs_more =
        !is_admitted_ || !channel()->is_json() || unsent_.items == measured_.items;
    if (measured_.has_ended || !needs_more) {
      channel()->begin_parts(message_bytes_ + encode_tail(measured_).size());
      is_sending_ = true;
      return send_parts();
    }
    read(range_from(measured_), [this](const KvVersionedResult& result) {
      measure(result);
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
      set_kept_bytes(kept_bytes_ - std::min(kept_bytes_, part.capacity()));
      channel()->send_part(std::move(part));
    }
  }

  void read_unsent() {
    drop_kept();
    is_reading_ = true;
    read(range_from(unsent_), [this](const KvVersionedResult& result) {
      is_reading_ = false;
      unsent_.pass(result, range_.limit);
      channel()->send_part(encode_part(result));
      send_parts();
    });
  }

  void end_list() {
    channel()->send_part(encode_tail(measured_.has_ended ? measured_ : unsent_));
    finish();
  }

  KvConsistency consistency_ = KvConsistency::linearizable;
  // The other members are used only for a range of keys.
  KvVersionedOperation range_{};  // its keys are in the next two
  std::string start_;
  std::string end_;
  int64_t revision_ = 0;
  ListCursor measured_;
  ListCursor unsent_;  // behind the kept parts
  std::list<std::string> kept_;
  MemoryHold kept_memory_;
  uint64_t kept_bytes_ = 0;
  uint64_t message_bytes_ = 0;  // before measured_
  std::optional<uint64_t> filtered_count_;
  std::function<void()> retry_;
  uint32_t restarts_ = 0;
  std::shared_ptr<ListAdmission> lists_;
  uint64_t fingerprint_ = 0;
  ListQueue* queue_ = nullptr;  // once it is known to have several parts
  uint64_t place_ = 0;          // in that queue
  uint64_t waits_since_ns_ = 0;
  bool waits_for_probe_ = false;
  bool is_queued_ = false;
  bool is_admitted_ = false;  // it has had a turn
  bool is_reading_first_ = false;
  bool is_sending_ = false;
  bool is_reading_ = false;
};

}  // namespace

constexpr MakeCall kMakeRange = make_call<RangeCall>;

}  // namespace grey::etcd
