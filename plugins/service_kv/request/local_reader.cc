#include "request/local_reader.h"

#include <algorithm>

#include "grey/common/keyspace_names.h"
#include "request/folder_scan.h"
#include "request/keyspace_read.h"
#include "request/lock_settler.h"
#include "request/outcomes.h"
#include "request/record_scan.h"
#include "request/txn_read.h"
#include "request/watch_listing.h"
#include "shard/value_record.h"

namespace grey::kv {
namespace {

constexpr uint32_t kItemsWhereNoneWas = 1000;  // page size after a page of expired keys
constexpr uint64_t kOptionalSettleNs = 200'000'000;

class OperationValue final : public ValueSink {
 public:
  OperationValue(Operation* operation, RouteHost* host) : operation_(operation), host_(host) {}
  void value(ByteView value) noexcept override { status = take(operation_, value, host_); }

  static Status take(Operation* operation, ByteView value, RouteHost* host) {
    ValueRecord record;
    const Status status = decode_value_record(value, &record);
    operation->revision = record.revision;
    operation->expires_ms = record.expires_ms;
    operation->read_as<GetProgress>().lease_ttl_ms = lease_ttl_ms(record.lease);
    if (!status.ok()) return status;
    host->fetches()->spend(record.value.size);
    host->large_values()->record(text_of(operation->key), {record.value.size},
                                 host->loop()->now_ns());
    if (record.value.size > operation->allowance_bytes) {
      operation->read().withheld_bytes = record.value.size;
    } else {
      operation->value = Buffer::copy_of(record.value);
    }
    return status;
  }
  Status status = ok_status();

 private:
  Operation* operation_;
  RouteHost* host_;
};

void forget_value(Operation* operation) {
  operation->value = {};
  operation->read().withheld_bytes = 0;
}

// Calls `visit(claim, lock)` for every lock on a key that the operation reads.
template <typename Visit>
void for_each_lock(const Operation& operation, const TxnTable& table, Visit visit) {
  const auto of_key = [&](std::string_view key) {
    table.keys.for_each_in(key, std::string(key) + '\0', visit);
  };
  ScanArguments scan;
  TxnReadRequest txn;
  WatchRead watch;
  const ByteView payload = operation.payload.view();
  if (operation.kind == OperationKind::get) {
    of_key(text_of(operation.key));
  } else if (operation.kind == OperationKind::scan && decode_scan_arguments(payload, &scan)) {
    if (const auto& folders = expect_alternative<ScanProgress>(operation.read().of_kind).folders) {
      const ScanRequest rest = folders->next_read(operation.group);
      scan.start = rest.start;
      scan.end = rest.end;
    }
    table.keys.for_each_in(text_of(scan.start).substr(1), text_of(scan.end).substr(1), visit);
  } else if (operation.kind == OperationKind::txn_read && decode_txn_read(payload, &txn)) {
    for (const KeyClaim& claim : claims_of(txn.program)) of_key(claim.key);
  } else if (operation.is_watch_read() && operation.key.size == 0 &&
             decode_watch_read(payload, &watch)) {
    const auto [start, end] = key_range_of(watch.filter);
    table.keys.for_each_in(start, end, visit);
  }
}

}  // namespace

// The data may have been deleted with the replica that started the read.
bool LocalReader::replica_is_gone(const Operation& operation) const {
  return !replica_->has_data_of(operation.read().reader);
}

// A full engine queue and a shutdown are not data faults.
void LocalReader::respond(Operation* operation, Status status) {
  if (replica_is_gone(*operation)) return read_later(operation);
  if (status.ok() && operation->expires_ms != 0) {
    if (!operation->read().read_at) return read_later(operation);
    operation->expires_ms = time_left_ms(*operation, operation->key, operation->expires_ms);
    if (operation->expires_ms == 0) {
      operation->revision = 0;
      forget_value(operation);
      status = make_status(StatusCode::not_found);
    }
  } else if (status.ok() && operation->kind == OperationKind::get) {
    operation->expires_ms = operation->read_as<GetProgress>().lease_ttl_ms;
  }
  const bool stale = operation->consistency == KvConsistency::stale;
  if (status.code == StatusCode::not_found && stale && !replica_->caught_up()) {
    operation->message =
        "cannot tell whether the key exists: this node restarted, and no leader has confirmed the "
        "end of its log yet. Ask another node, or retry when the shard has a quorum";
    return routing_->complete(operation, KvCode::no_quorum);
  }
  if (status.ok() && operation->read().withheld_bytes != 0) {
    return routing_->complete(operation, kResultWithheld);
  }
  if (status.code == StatusCode::not_found && operation->kind == OperationKind::get) {
    host_->large_values()->record(text_of(operation->key), {}, host_->loop()->now_ns());
  }
  const KvCode code = answer_of(status.code);
  code == KvCode::internal ? read_failed(operation, status) : routing_->complete(operation, code);
}

// The client gets the error only if no other replica can serve the read.
void LocalReader::read_failed(Operation* operation, Status status) {
  replica_->machine_failed(status);
  if (!is_data_fault(status)) return routing_->complete(operation, KvCode::internal);
  replica_->refresh();
  const bool leader_may_serve =
      !replica_->leads() && operation->consistency != KvConsistency::stale;
  if (replica_->closing() || leader_may_serve ||
      replica_->health().state() == RebuildState::rebuilding) {
    operation->read().not_here = true;
    operation->revision = operation->expires_ms = 0;
    return routing_->retry(operation);
  }
  operation->message = kUnreadableMessage;
  routing_->complete(operation, KvCode::internal);
}

// On another node, or here once the replica has loaded the shard's clock.
void LocalReader::read_later(Operation* operation) {
  operation->revision = operation->expires_ms = 0;
  forget_value(operation);
  if (replica_is_gone(*operation) || routing_->stopping() || operation->from_node != 0)
    return routing_->retry(operation);
  routing_->wait(operation, WaitReason::metadata);
}

void LocalReader::wait_for_engine(Operation* operation) {
  if (operation->kind == OperationKind::keyspace_read) {
    operation->read_as<KeyspaceReadProgress>().is_get = is_keyspace_get(*operation);
  }
  routing_->stopping() ? routing_->retry(operation) : host_->fetches()->wait(operation);
}

// Its read index still holds, unless the replica has been replaced meanwhile.
void LocalReader::read_resumed(Operation* operation) noexcept {
  if (host_->loop()->now_ns() >= operation->deadline_ns) return expire(operation);
  replica_is_gone(*operation) ? read_later(operation) : read(operation);
}

void LocalReader::expire(Operation* operation) {
  operation->message = "the timeout expired while the read waited for the storage engine";
  routing_->complete(operation, KvCode::busy);
}

// Everything up to `last` has expired or is hidden: a client could not continue from an empty page.
void LocalReader::read_behind(Operation* operation, ScanArguments arguments, ByteView last) {
  std::string next = arguments.reverse ? string_of(last) : string_of(last) + '\0';
  if (host_->topology().hides_keyspace_keys() && is_keyspace_key(text_of(last).substr(1))) {
    next.replace(1, next.npos, arguments.reverse ? kKeyspacesBegin : kKeyspacesEnd);
    next = std::clamp(next, string_of(arguments.start), string_of(arguments.end));
  }
  (arguments.reverse ? arguments.end : arguments.start) = view_of(next);
  operation->payload = encode_scan_arguments(arguments);
  operation->read_as<ScanProgress>().after_expired_page = true;
  read_on(operation);
}

// Each further engine read of a scan checks the replica, the locks and the time again.
void LocalReader::read_on(Operation* operation) {
  if (routing_->stopping()) return routing_->retry(operation);
  if (host_->loop()->now_ns() >= operation->deadline_ns) {
    return routing_->complete(operation, KvCode::no_quorum);
  }
  read(operation);
}

// Expiry is decided as of the start of the read, which is the state that the engine returned.
uint64_t LocalReader::time_left_ms(const Operation& operation, ByteView key,
                                   ShardTime expires) const {
  const auto suspends = [&](const auto& lock) {
    return lock.first == text_of(key) && lock.second < expires;
  };
  if (expires <= operation.read().read_at &&
      std::ranges::none_of(operation.read().suspended, suspends))
    return 0;
  return replica_->machine()->time_left_ms(expires);
}

// Also notes how the locks affect expiry and the age of a stale read.
bool LocalReader::waits_for_locks(Operation* operation, const TxnTable& table) {
  LocksByHome blocking;
  const bool may_wait =
      !operation->read().locks_settled && operation->consistency != KvConsistency::stale;
  for_each_lock(*operation, table, [&](const KeyClaim& claim, const Lock& lock) {
    if (lock.time < operation->read().read_at)
      operation->read().suspended.emplace_back(claim.key, lock.time);
    if (!claim.exclusive) return;
    operation->current_at_ns = std::min(operation->current_at_ns, lock.current_at_ns);
    if (may_wait) blocking[lock.home].insert(lock.id);
  });
  if (blocking.empty()) return false;
  operation->timeline.enter(Phase::locks, host_->loop()->now_ns());
  // This only spares a new watch the events of earlier transactions, so it may be skipped.
  const bool optional = operation->kind == OperationKind::watch_start;
  const uint64_t deadline_ns =
      optional ? std::min(operation->deadline_ns, host_->loop()->now_ns() + kOptionalSettleNs)
               : operation->deadline_ns;
  const auto settled = [this, operation, optional](KvCode code, uint32_t failed_group) {
    if (optional) code = KvCode::ok;
    if (code != KvCode::ok && !routing_->stopping()) {
      operation->read().undecided_group = failed_group;
      return routing_->complete(operation, code);
    }
    operation->read().locks_settled = code == KvCode::ok;
    routing_->confirm_again(operation);
  };
  settle_locks(host_, replica_->group_number(), blocking, deadline_ns, settled);
  return true;
}

void LocalReader::read_for_txn(Operation* operation) {
  if (operation->kind == OperationKind::decisions) {
    operation->value =
        look_up_decisions(replica_->machine()->txns().table(), operation->payload.view());
    return routing_->complete(operation, KvCode::ok);
  }
  if (!operation->read().read_at) return read_later(operation);
  serve_txn_read(host_, replica_, operation,
                 [this, operation](Status status) { respond_or_repeat(operation, status); });
}

void LocalReader::respond_or_repeat(Operation* operation, Status status) {
  if (status.code == StatusCode::would_block) return wait_for_engine(operation);
  status.code == StatusCode::cancelled ? read_later(operation) : respond(operation, status);
}

void LocalReader::read_for_watch(Operation* operation) {
  operation->current_at_ns = replica_->status().current_at_ns;
  if (operation->kind == OperationKind::watch_start) {
    return respond_or_repeat(operation, serve_watch_start(host_, replica_, operation));
  }
  if (!operation->read().read_at) return read_later(operation);
  serve_watch_list(
      host_, replica_, operation,
      [this, operation](ByteView key, ShardTime at) { return time_left_ms(*operation, key, at); },
      [this, operation](Status status) { respond_or_repeat(operation, status); });
}

void LocalReader::read_keyspace(Operation* operation) {
  if (operation->consistency == KvConsistency::stale && !replica_->caught_up()) {
    return routing_->complete(operation, KvCode::no_quorum);
  }
  serve_keyspace_read(host_, replica_, operation, [this, operation](Status status) {
    const bool keeps_waiting =
        status.ok() && operation->value.empty() && operation->read().withheld_bytes == 0;
    keeps_waiting ? routing_->confirm_again(operation) : respond_or_repeat(operation, status);
  });
}

WaitReason LocalReader::poll(Operation* operation) {
  operation->current_at_ns = replica_->status().current_at_ns;
  operation->read().reader = replica_->data_id();
  if (operation->kind == OperationKind::keyspace_changes) {
    if (!is_keyspace_poll_due(host_, replica_, operation)) return WaitReason::event;
    operation->read().engine_handler = this;
    operation->state = OperationState::fetching;
    read_keyspace(operation);
    return WaitReason::none;
  }
  const auto done = [this, operation](Status status) { respond_or_repeat(operation, status); };
  return serve_watch_changes(host_, replica_, operation, done) ? WaitReason::none
                                                               : WaitReason::event;
}

// The route tries again on its next tick.
bool LocalReader::waits_for_link(Operation* operation) {
  if (operation->from_node == 0 || routing_->stopping() || !host_->has_reply_backlog(*operation)) {
    return false;
  }
  routing_->wait(operation, WaitReason::reply_backlog);
  return true;
}

void LocalReader::read(Operation* operation) {
  if (waits_for_link(operation)) return;
  const bool is_stale = operation->consistency == KvConsistency::stale;
  if (replica_->machine() &&
      (is_stale ? !replica_->machine()->is_complete() : !replica_->owns_slots())) {
    return routing_->meets_split(operation);
  }
  operation->read().engine_handler = this;
  if (is_stale)
    operation->current_at_ns =
        std::min(replica_->status().current_at_ns, replica_->unsealed_at_ns());
  operation->state = OperationState::fetching;
  operation->timeline.enter(Phase::storage, host_->loop()->now_ns());
  operation->read().reader = replica_->data_id();
  operation->read().read_at.reset();
  if (replica_->machine() && replica_->machine()->knows_time())
    operation->read().read_at = replica_->machine()->time();
  operation->read().suspended.clear();
  const KvMachine* machine = replica_->machine();
  if (!machine || !machine->txns().known()) {
    if (operation->consistency != KvConsistency::stale) return read_later(operation);
    operation->current_at_ns = 0;
  } else if (const TxnTable& table = machine->txns().table();
             !table.keys.empty() && waits_for_locks(operation, table)) {
    return;
  }
  if (operation->kind == OperationKind::get) return read_value(operation);
  if (host_->fetches()->is_spent()) return wait_for_engine(operation);
  if (operation->kind == OperationKind::keyspace_read ||
      operation->kind == OperationKind::keyspace_changes) {
    return read_keyspace(operation);
  }
  if (operation->is_watch_read()) return read_for_watch(operation);
  if (operation->kind == OperationKind::records) return read_records(operation);
  operation->kind == OperationKind::scan ? read_page(operation) : read_for_txn(operation);
}

void LocalReader::read_value(Operation* operation) {
  const uint64_t known_bytes =
      host_->large_values()->size_of(text_of(operation->key), host_->loop()->now_ns()).bytes;
  if (known_bytes > operation->allowance_bytes) {
    operation->read().withheld_bytes = known_bytes;
    return respond(operation, ok_status());
  }
  if (host_->fetches()->is_spent()) return wait_for_engine(operation);
  OperationValue sink(operation, host_);
  Status status =
      host_->storage()->try_get(replica_->group_number(), operation->payload.view(), &sink);
  if (status.code == StatusCode::would_block) {
    if (!host_->fetches()->try_acquire(FetchLane::gets)) return wait_for_engine(operation);
    host_->storage()->submit_get(host_->loop(), replica_->group_number(), operation->payload.view(),
                                 operation);
    return;
  }
  if (status.ok()) status = sink.status;
  respond(operation, status);
}

void LocalReader::value_read(Operation* operation, Status status, ByteView value) noexcept {
  host_->fetches()->release(FetchLane::gets);
  if (waits_for_link(operation)) return;
  if (status.ok()) status = OperationValue::take(operation, value, host_);
  respond(operation, status);
}

void LocalReader::read_page(Operation* operation) {
  ScanArguments arguments;
  if (!decode_scan_arguments(operation->payload.view(), &arguments)) {
    return routing_->complete(operation, KvCode::bad_request);
  }
  // A page also says which keys do not exist.
  if (operation->consistency == KvConsistency::stale && !replica_->caught_up()) {
    return routing_->complete(operation, KvCode::no_quorum);
  }
  if (!operation->read().read_at) return read_later(operation);
  if (!host_->fetches()->try_acquire()) return wait_for_engine(operation);
  ScanRequest request = scan_request(replica_->group_number(), arguments);
  if (operation->read_as<ScanProgress>().after_expired_page)
    request.max_items = std::max(request.max_items, kItemsWhereNoneWas);
  if (arguments.separator.size != 0) {
    auto& scan = operation->read_as<ScanProgress>().folders;
    if (!scan) {
      scan = std::make_shared<FolderScan>(operation->payload, host_->loop()->now_ns(),
                                          operation->deadline_ns);
    }
    request = scan->next_read(replica_->group_number());
  }
  host_->storage()->submit_scan(host_->loop(), &request, operation);
}

void LocalReader::read_records(Operation* operation) {
  RecordScan scan;
  if (!decode_record_scan(operation->payload.view(), &scan)) {
    return routing_->complete(operation, KvCode::bad_request);
  }
  if (!operation->read().read_at) return read_later(operation);
  if (!host_->fetches()->try_acquire()) return wait_for_engine(operation);
  const ScanRequest request = record_scan_request(replica_->group_number(), scan);
  host_->storage()->submit_scan(host_->loop(), &request, operation);
}

void LocalReader::page_read(Operation* operation, Status status, const ScanItem* items,
                            uint32_t count, bool more) noexcept {
  host_->fetches()->release();
  if (replica_is_gone(*operation)) return read_later(operation);
  if (operation->kind == OperationKind::records) {
    const ShardTime time = operation->read().read_at.value_or(0);
    if (status.ok()) operation->value = encode_record_page({{items, items + count}, more, time});
    host_->fetches()->spend(operation->value.size());
    return respond(operation, status);
  }
  if (operation->read_as<ScanProgress>().folders) {
    return folders_read(operation, status, {items, count}, more);
  }
  ScanArguments arguments;
  decode_scan_arguments(operation->payload.view(), &arguments);
  bool hidden = false;  // every key of the page has expired
  if (status.ok()) {
    const KeyVisibility visible = visibility(operation);
    status =
        arguments.count_only
            ? encode_scan_count(items, count, more, visible, &operation->value)
            : encode_scan_page(items, count, more, arguments, visible, &hidden, &operation->value);
    host_->fetches()->spend(operation->value.size());
  }
  if (status.ok() && hidden && more) return read_behind(operation, arguments, items[count - 1].key);
  respond(operation, status);
}

void LocalReader::folders_read(Operation* operation, Status status, std::span<const ScanItem> items,
                               bool more) {
  auto& scan = operation->read_as<ScanProgress>().folders;
  if (status.ok()) status = scan->take(items, more, visibility(operation));
  if (status.ok()) {
    uint64_t bytes = 0;
    for (const ScanItem& item : items) bytes += item.key.size + item.value.size;
    host_->fetches()->spend(bytes);
    scan->current_at_ns = std::min(scan->current_at_ns, operation->current_at_ns);
    if (!scan->is_complete(host_->loop()->now_ns())) return read_on(operation);
    operation->current_at_ns = scan->current_at_ns;
    operation->value = scan->page();
  }
  scan.reset();
  respond(operation, status);
}

KeyVisibility LocalReader::visibility(const Operation* operation) const {
  const auto left = [this, operation](ByteView key, ShardTime expires) {
    return time_left_ms(*operation, key, expires);
  };
  return {left, host_->topology().hides_keyspace_keys()};
}

}  // namespace grey::kv
