#include "shard/versioned/keyspace_leases.h"

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "grey/common/client_identity.h"
#include "grey/glue/prefix.h"
#include "shard/lease_edits.h"
#include "shard/versioned/keyspace_writer.h"
#include "shard/versioned/range_walk.h"

namespace grey::kv {
namespace {

Async<> look_up_alias(KeyspaceRun* run, int64_t alias, LeaseId* out) {
  const std::string key = data_record_key(alias_key(run->command.root, alias));
  std::string bytes;
  co_await run->get(key, kMaxValueHeaderBytes, &bytes);
  ValueRecord record;
  *out =
      !bytes.empty() && decode_value_record(view_of(bytes), &record).ok() ? record.lease : kNoLease;
}

Async<> load_leases(KeyspaceRun* run, LeaseEdits* leases) {
  const auto load = [leases] { return leases->load(); };
  co_await run->repeat(load);
}

// The users' keys that are attached to the lease, including its alias.
Async<> list_attached(KeyspaceRun* run, const LeaseId& id, std::vector<std::string>* keys,
                      bool* is_complete) {
  const std::string start = attachment_key(id, {nullptr, 0});
  // A list that the allowance cuts short exceeds it.
  const uint64_t limit =
      std::min<uint64_t>(kMaxEntryKeys + 2, run->unspent_bytes() / kVisitedKeyBytes + 1);
  const ScanSpan span{start, behind_prefix(start), static_cast<uint32_t>(limit), 0};
  ScannedRecords attachments;
  co_await run->scan(span, &attachments);
  *is_complete = attachments.end == span.end;
  for (const EngineRecord& each : attachments.records) {
    keys->push_back(each.key.substr(kAttachmentPrefixBytes));
    run->spend(kVisitedKeyBytes + keys->back().size());
  }
}

void report_lease_key(KeyspaceRun* run, std::string_view key) {
  KvVersionedItem item{};
  item.key = run->client_key(key);
  run->hold(key.size() + kReplyItemBytes);
  run->reply.add(item);
}

Async<> report_attached(KeyspaceRun* run, const LeaseId& id) {
  std::vector<std::string> keys;
  bool is_complete = false;
  co_await list_attached(run, id, &keys, &is_complete);
  if (!is_complete) run->refuse(KvCode::too_large);
  for (const std::string& key : keys) {
    if (has_mark(key, run->command.root, kKeyMark)) report_lease_key(run, key);
  }
}

// Deletes the keys in one revision. The sweep deletes those that exceed an entry's limits.
Async<> revoke_lease(KeyspaceRun* run, KeyspaceWriter* writer, const LeaseId& id,
                     std::optional<LeaseRecord>* lease) {
  const ApplyContext& context = writer->context();
  const std::string alias = alias_key(run->command.root, run->command.first().lease);
  std::vector<std::string> keys;
  bool is_complete = false;
  co_await list_attached(run, id, &keys, &is_complete);
  std::vector<EngineRecord> deleted;
  for (const std::string& key : keys) {
    if (key == alias) continue;
    if (!has_mark(key, run->command.root, kKeyMark) || !run->can_hold(kMaxEntryBytes / 2)) {
      is_complete = false;
      continue;
    }
    const std::string engine_key = data_record_key(key);
    EngineRecord& record = deleted.emplace_back();
    record.key = key;
    co_await run->get(engine_key, kWholeValue, &record.value);
    run->hold(key.size() + record.value.size());
  }
  if (run->wanted_bytes() != 0) co_return;
  for (const EngineRecord& record : deleted) {
    Version version;
    if (decode_version(record.value, &version) && version.record.lease == id)
      writer->change(record.key, record.value, "");
    context.keys->detach(view_of(record.key), id);
  }
  context.keys->detach(view_of(alias), id);
  context.keys->write_unwatched(view_of(alias), 0, std::nullopt);
  if (is_complete || !*lease) {
    lease->reset();
  } else {
    (*lease)->state = LeaseState::ended;
    (*lease)->timer = context.clock->now();
  }
}

}  // namespace

Async<> find_live_lease(KeyspaceRun* run, const ApplyContext& context, int64_t alias,
                        LeaseId* out) {
  co_await look_up_alias(run, alias, out);
  if (*out == kNoLease) co_return;
  bool is_alive = false;
  const auto read = [&] { return context.keys->read_lease_alive(*out, &is_alive); };
  co_await run->repeat(read);
  if (!is_alive) *out = kNoLease;
}

// One key under a permitted prefix vouches for all later ones under it.
Async<> require_lease_scope(KeyspaceRun* run, const LeaseId& id) {
  constexpr uint32_t kCheckedKeysPerScan = 16;
  if (!run->command.limits || run->command.limits->lease_scope.empty()) co_return;
  const std::vector<std::string>& scope = run->command.limits->lease_scope;
  const std::string start = attachment_key(id, view_of(run->command.root)) + kKeyMark;
  ScanSpan span{start, behind_prefix(start), kCheckedKeysPerScan, 0};
  ScannedRecords page;
  while (span.start < span.end && !run->is_stopped()) {
    co_await run->scan(span, &page);
    span.start = page.end;
    for (const EngineRecord& each : page.records) {
      const std::string_view key = std::string_view(each.key).substr(kAttachmentPrefixBytes);
      const auto prefix = std::ranges::find_if(
          scope, [key](const std::string& permitted) { return key.starts_with(permitted); });
      if (prefix == scope.end()) {
        run->refuse(kForbidden);
        co_return;
      }
      span.start = std::max(span.start, behind_prefix(attachment_key(id, view_of(*prefix))));
    }
  }
}

Async<> grant_lease(KeyspaceRun* run, const ApplyContext& context, const keyspace_op::Grant& grant,
                    uint64_t grace_ms, KvCode* code) {
  const std::string_view root = run->command.root;
  LeaseId existing{};
  co_await look_up_alias(run, grant.lease, &existing);
  const auto ttl_ms = static_cast<uint64_t>(grant.ttl_ms);
  const LeaseId id = keyspace_lease_id(root, grant.lease, ttl_ms);
  LeaseEdits leases(context.batch, context.keys);
  leases.add(id);
  co_await load_leases(run, &leases);
  *code = leases.stored_count() < grant.max_leases ? KvCode::ok : KvCode::busy;
  if (existing != kNoLease || leases.at(id)) *code = kLeaseExists;
  if (run->is_stopped() || *code != KvCode::ok) co_return;
  // Stamps are rounded up, which must not shorten a lease.
  const ShardTime expires = context.clock->now() + grace_ms + lease_ttl_ms(id) + 1;
  leases.at(id) = LeaseRecord{true, LeaseState::live, expires, expires, std::string(root), {}};
  leases.save();
  context.keys->write_unwatched(view_of(alias_key(root, grant.lease)), 0,
                                ValueRecord{context.revision(), 0, {nullptr, 0}, id});
}

Async<> restart_lease(KeyspaceRun* run, const ApplyContext& context, const LeaseId& id) {
  LeaseEdits leases(context.batch, context.keys);
  leases.add(id);
  co_await load_leases(run, &leases);
  std::optional<LeaseRecord>& lease = leases.at(id);
  if (run->is_stopped() || !lease) co_return;
  lease->timer = lease->expires = context.clock->now() + lease_ttl_ms(id) + 1;
  leases.save();
}

Async<> run_lease_verb(KeyspaceRun* run, KeyspaceWriter* writer, KvVersionedResult* result) {
  const ApplyContext& context = writer->context();
  const KvVersionedOperation& operation = run->command.first();
  result->lease = operation.lease;
  if (operation.verb == KvVersionedVerb::grant) {
    KvCode code = KvCode::ok;
    const auto grant = run->arguments<keyspace_op::Grant>();
    co_await grant_lease(run, context, grant, 0, &code);
    run->refuse(code);
    result->ttl_ms = result->remaining_ms = static_cast<uint64_t>(grant.ttl_ms);
    co_return;
  }
  LeaseId id{};
  co_await look_up_alias(run, operation.lease, &id);
  if (id == kNoLease) run->refuse(kNoKeyspaceLease);
  co_await require_lease_scope(run, id);
  LeaseEdits leases(context.batch, context.keys);
  leases.add(id);
  co_await load_leases(run, &leases);
  if (run->is_stopped()) co_return;
  std::optional<LeaseRecord>& lease = leases.at(id);
  const ShardTime now = context.clock->now();
  result->ttl_ms = lease_ttl_ms(id);
  if (operation.verb == KvVersionedVerb::revoke) {
    co_await revoke_lease(run, writer, id, &lease);
  } else if (!lease || !lease->is_alive(now)) {
    run->refuse(kNoKeyspaceLease);
  } else {
    if (operation.verb == KvVersionedVerb::keep_alive) lease->expires = now + result->ttl_ms + 1;
    lease->timer = std::min(lease->timer, lease->expires);  // an imported one has lasted longer
    result->remaining_ms = std::min(lease->expires - now, result->ttl_ms);
    if ((operation.flags & kKvWithItems) != 0) co_await report_attached(run, id);
  }
  if (!run->is_stopped()) leases.save();
}

Async<> renew_leases(KeyspaceRun* run, const ApplyContext& context) {
  const std::vector<KvVersionedOperation>& operations = run->command.operations;
  std::vector<LeaseId> ids(operations.size());
  LeaseEdits leases(context.batch, context.keys);
  for (size_t i = 0; i < ids.size(); ++i) {
    co_await look_up_alias(run, operations[i].lease, &ids[i]);
    if (ids[i] != kNoLease) co_await require_lease_scope(run, ids[i]);
    leases.add(ids[i]);
  }
  co_await load_leases(run, &leases);
  if (run->is_stopped()) co_return;
  const ShardTime now = context.clock->now();
  for (uint32_t i = 0; i < ids.size(); ++i) {
    KvVersionedResult result{};
    result.operation = i;
    result.revision = run->state.status.revision;
    result.lease = operations[i].lease;
    std::optional<LeaseRecord>& lease = leases.at(ids[i]);
    if (lease && lease->is_alive(now)) {
      result.ttl_ms = result.remaining_ms = lease_ttl_ms(ids[i]);
      lease->expires = now + result.ttl_ms + 1;
      lease->timer = std::min(lease->timer, lease->expires);
    }
    run->reply.add(result);
  }
  leases.save();
}

Async<> list_lease_keys(KeyspaceRun* run) {
  LeaseId id{};
  const int64_t alias = run->arguments<keyspace_op::ListLeaseKeys>().lease;
  co_await look_up_alias(run, alias, &id);
  if (id == kNoLease) run->refuse(kNoKeyspaceLease);
  const std::string start = attachment_key(id, view_of(run->command.root)) + kKeyMark;
  ScanSpan span{start, behind_prefix(start), kWalkPageKeys, 0};
  ScannedRecords page;
  while (span.start < span.end) {
    co_await run->scan_page(span, &page);
    for (const EngineRecord& record : page.records) {
      report_lease_key(run, std::string_view(record.key).substr(kAttachmentPrefixBytes));
    }
    span.start = page.end;
  }
}

Async<> count_shard_leases(KeyspaceRun* run, uint64_t* count) {
  const std::string key = lease_count_key();
  std::string bytes;
  co_await run->get(key, kWholeValue, &bytes);
  if (!bytes.empty() && !decode_lease_count(view_of(bytes), count).ok()) {
    run->refuse(KvCode::internal);
  }
}

Async<> list_leases(KeyspaceRun* run) {
  const std::string start = data_record_key(run->command.root) + kAliasMark;
  ScanSpan span{start, behind_prefix(start), kWalkPageKeys, kMaxValueHeaderBytes};
  ScannedRecords page;
  while (span.start < span.end) {
    co_await run->scan_page(span, &page);
    for (const EngineRecord& record : page.records) {
      KvVersionedItem item{};
      item.lease = alias_of(record.key);
      ValueRecord alias;
      if (decode_value_record(view_of(record.value), &alias).ok())
        item.version = static_cast<int64_t>(lease_ttl_ms(alias.lease));
      run->hold(kReplyItemBytes);
      run->reply.add(item);
    }
    span.start = page.end;
  }
}

}  // namespace grey::kv
