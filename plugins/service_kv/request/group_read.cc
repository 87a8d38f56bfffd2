// The reading half of GroupRoute: what happens once a read may be served here.
#include <algorithm>

#include "request/group_route.h"
#include "request/scan_page.h"
#include "shard/value_record.h"

namespace grey::kv {
namespace {

constexpr uint32_t kItemsWhereNoneWas = 1000;  // looked at at once, behind a page of nothing

class OperationValue final : public ValueSink {
 public:
  OperationValue(Operation* operation, RouteHost* host) : operation_(operation), host_(host) {}
  void value(ByteView value) noexcept override { status = take(operation_, value, host_); }

  static Status take(Operation* operation, ByteView value, RouteHost* host) {
    ValueRecord record;
    const Status status = decode_value_record(value, &record);
    operation->revision = record.revision;
    operation->expires_ms = record.expires_ms;
    if (!status.ok()) return status;
    if (!operation->value_bytes.take(host->answer_bytes(), record.value.size)) {
      return make_status(StatusCode::busy);
    }
    operation->value = Buffer::copy_of(record.value);
    return status;
  }
  Status status = ok_status();

 private:
  Operation* operation_;
  RouteHost* host_;
};

void forget_value(Operation* operation) {
  operation->value = {};
  operation->value_bytes.give_back();
}

}  // namespace

bool GroupRoute::serves_stale() const {
  return usable() && status_.installed != 0 && replay_.may_serve(status_, host_->loop()->now_ns());
}

// Whether the replica that asked the engine has gone, and its content perhaps with it.
bool GroupRoute::has_lost(const Operation& operation) const {
  return !machine_ || operation.reader != replica_id_;
}

// What the engine said. A full queue and the end of the process are no faults.
void GroupRoute::answer_read(Operation* operation, Status status) {
  if (has_lost(*operation)) return read_later(operation);
  if (status.ok() && operation->expires_ms != 0) {
    if (!operation->read_at) return read_later(operation);
    operation->expires_ms = time_left_ms(*operation, operation->expires_ms);
    if (operation->expires_ms == 0) {
      operation->revision = 0;
      forget_value(operation);
      status = make_status(StatusCode::not_found);
    }
  }
  const bool stale = operation->consistency == KvConsistency::stale;
  if (status.code == StatusCode::not_found && stale && !replay_.caught_up(status_)) {
    operation->message =
        "cannot tell whether the key exists: this node restarted, and no leader has confirmed the "
        "end of its log yet. Ask another node, or retry when the shard has a quorum";
    return complete(operation, KvCode::no_quorum);
  }
  const KvCode code = answer_of(status.code);
  code == KvCode::internal ? read_failed(operation, status) : complete(operation, code);
}

// The client gets the error only if no other replica can serve the read.
void GroupRoute::read_failed(Operation* operation, Status status) {
  machine_failed(status);
  if (!is_data_fault(status)) return complete(operation, KvCode::internal);
  refresh();
  const bool leader_may_serve =
      status_.role != GroupRole::leader && operation->consistency != KvConsistency::stale;
  if (closing_ || leader_may_serve || health_.state() == RebuildState::rebuilding) {
    operation->not_here = true;
    operation->revision = operation->expires_ms = 0;
    return retry(operation);
  }
  operation->message = kUnreadableMessage;
  complete(operation, KvCode::internal);
}

// Elsewhere; or here, once the replica knows what has expired.
void GroupRoute::read_later(Operation* operation) {
  operation->revision = operation->expires_ms = 0;
  forget_value(operation);
  if (has_lost(*operation) || stopping_ || operation->from_node != 0) return retry(operation);
  wait(operation);
}

// Everything up to `last` has expired: nobody could go on behind an empty page.
void GroupRoute::read_behind(Operation* operation, ScanArguments arguments, ByteView last) {
  if (stopping_) return retry(operation);
  if (host_->loop()->now_ns() >= operation->deadline_ns) {
    return ended(operation, Ending::out_of_time);
  }
  const std::string next = string_of(last) + '\0';
  (arguments.reverse ? arguments.end : arguments.start) = arguments.reverse ? last : view_of(next);
  operation->payload = encode_scan_arguments(arguments);
  operation->goes_on = true;
  read(operation);
}

// Judged by the time at which the engine was asked: what it found may have been written since, and
// what has expired since was there then.
uint64_t GroupRoute::time_left_ms(const Operation& operation, ShardTime expires) const {
  return expires <= operation.read_at ? 0 : machine_->time_left_ms(expires);
}

void GroupRoute::read(Operation* operation) {
  if (operation->kind == OperationKind::release) return released(operation);
  if (operation->consistency == KvConsistency::stale)
    operation->current_at_ns = status_.current_at_ns;
  operation->state = OperationState::fetching;
  operation->reader = replica_id_;
  operation->read_at.reset();
  if (machine_ && machine_->knows_time()) operation->read_at = machine_->time();
  if (operation->kind == OperationKind::scan) return read_page(operation);
  OperationValue sink(operation, host_);
  Status status = host_->storage()->try_get(group_number_, operation->payload.view(), &sink);
  if (status.code == StatusCode::would_block) {
    if (!host_->may_fetch()) {
      complete(operation, KvCode::busy);
      return;
    }
    host_->storage()->submit_get(host_->loop(), group_number_, operation->payload.view(),
                                 operation);
    return;
  }
  if (status.ok()) status = sink.status;
  answer_read(operation, status);
}

void GroupRoute::value_read(Operation* operation, Status status, ByteView value) noexcept {
  host_->fetched();
  if (status.ok()) status = OperationValue::take(operation, value, host_);
  answer_read(operation, status);
}

void GroupRoute::read_page(Operation* operation) {
  ScanArguments arguments;
  if (!decode_scan_arguments(operation->payload.view(), &arguments)) {
    return complete(operation, KvCode::bad_request);
  }
  // A page also says which keys do not exist.
  if (operation->consistency == KvConsistency::stale && !replay_.caught_up(status_)) {
    return complete(operation, KvCode::no_quorum);
  }
  if (!operation->read_at) return read_later(operation);
  if (!host_->may_fetch()) return complete(operation, KvCode::busy);
  ScanRequest request = scan_request(group_number_, arguments);
  if (operation->goes_on) request.max_items = std::max(request.max_items, kItemsWhereNoneWas);
  host_->storage()->submit_scan(host_->loop(), &request, operation);
}

void GroupRoute::page_read(Operation* operation, Status status, const ScanItem* items,
                           uint32_t count, bool more) noexcept {
  host_->fetched();
  if (has_lost(*operation)) return read_later(operation);
  ScanArguments arguments;
  decode_scan_arguments(operation->payload.view(), &arguments);
  bool hidden = false;  // all of it
  if (status.ok()) {
    const auto left = [&](ShardTime expires) { return time_left_ms(*operation, expires); };
    status = encode_scan_page(items, count, more, arguments, left, &hidden, &operation->value);
  }
  if (status.ok() && hidden && more) return read_behind(operation, arguments, items[count - 1].key);
  answer_read(operation, status);
}

}  // namespace grey::kv
