#include "request/operation_kind.h"

#include <algorithm>
#include <vector>

#include "layout/placement.h"
#include "layout/shard_map.h"
#include "layout/slots.h"
#include "request/keyspace_read.h"
#include "request/operation.h"
#include "request/record_scan.h"
#include "request/scan_page.h"
#include "request/txn_read.h"
#include "request/watch_message.h"
#include "shard/lease_command.h"
#include "shard/split_command.h"
#include "shard/txn_steps.h"
#include "shard/value_record.h"

namespace grey::kv {
namespace {

bool group_owns_keys(const Txn& txn, uint32_t group, const ShardMap& map) {
  const auto owned = [slots = map.slots(group)](const auto& part) {
    return slots.contains(slot_of(part.key));
  };
  return std::ranges::all_of(txn.compares, owned) && std::ranges::all_of(txn.then, owned) &&
         std::ranges::all_of(txn.otherwise, owned);
}

bool adopt_key(Operation* operation, ByteView key, const ShardMap& map) {
  operation->key = key;
  return operation->group == kControlGroup || map.slots(operation->group).contains(slot_of(key));
}

bool is_for_shard_leader(const Operation& operation) {
  return operation.group != kControlGroup && operation.consistency != KvConsistency::stale;
}

bool validate_get(Operation* operation, const ShardMap& map) {
  const ByteView payload = operation->payload.view();
  return payload.size >= 2 && payload.data[0] == kDataPrefix &&
         adopt_key(operation, {payload.data + 1, payload.size - 1}, map);
}

bool validate_key_write(Operation* operation, const ShardMap& map) {
  Command command;
  return decode_command(operation->payload.view(), &command).ok() &&
         adopt_key(operation, command.key, map);
}

bool validate_scan(Operation* operation, const ShardMap&) {
  ScanArguments arguments;
  return decode_scan_arguments(operation->payload.view(), &arguments);
}

bool validate_fence(Operation* operation, const ShardMap&) {
  const ByteView payload = operation->payload.view();
  Fence fence;
  return is_fence(payload) && decode_fence(payload, &fence).ok();
}

bool validate_release(Operation* operation, const ShardMap&) {
  return operation->payload.size() == FenceId().size();
}

bool validate_leader_query(Operation* operation, const ShardMap&) {
  return operation->payload.empty();
}

bool validate_txn(Operation* operation, const ShardMap& map) {
  const ByteView payload = operation->payload.view();
  Txn txn;
  return is_txn(payload) && decode_txn(payload, &txn).ok() &&
         (operation->group == kControlGroup || group_owns_keys(txn, operation->group, map));
}

bool validate_txn_list(Operation* operation, const ShardMap&) {
  TxnList list;
  return decode_txn_list(operation->payload.view(), &list).ok();
}

bool validate_txn_step(Operation* operation, const ShardMap& map) {
  const ByteView payload = operation->payload.view();
  if (is_txn_list(payload)) return validate_txn_list(operation, map);
  // The sender may know of newer groups than this node.
  const auto is_shard = [](uint32_t group) { return group != kControlGroup && group < kMaxGroups; };
  TxnPart part;
  return decode_txn_part(payload, &part).ok() &&
         (part.role == PartRole::member || group_owns_keys(part.program, operation->group, map)) &&
         is_shard(part.home) &&
         std::ranges::all_of(part.participants, is_shard, &Participant::group);
}

bool validate_txn_read(Operation* operation, const ShardMap& map) {
  TxnReadRequest request;
  return decode_txn_read(operation->payload.view(), &request) &&
         group_owns_keys(request.program, operation->group, map);
}

bool validate_watch_read(Operation* operation, const ShardMap&) {
  WatchRead read;
  return is_for_shard_leader(*operation) && decode_watch_read(operation->payload.view(), &read);
}

bool validate_area(Operation* operation, const ShardMap&) {
  AreaCommand area;
  return is_for_shard_leader(*operation) &&
         decode_area_command(operation->payload.view(), &area).ok();
}

bool validate_lease(Operation* operation, const ShardMap&) {
  ShardTime stamp = 0;
  std::vector<LeaseStep> steps;
  return is_for_shard_leader(*operation) &&
         decode_lease_steps(operation->payload.view(), &stamp, &steps).ok();
}

bool validate_record_scan(Operation* operation, const ShardMap&) {
  RecordScan scan;
  return is_for_shard_leader(*operation) && decode_record_scan(operation->payload.view(), &scan);
}

bool validate_split(Operation* operation, const ShardMap& map) {
  SplitCommand command;
  return decode_split_command(operation->payload.view(), &command).ok() &&
         command.verb == SplitVerb::load && command.parent != kControlGroup &&
         command.parent == map.parent_of(operation->group) &&
         command.slots == map.slots(operation->group);
}

bool validate_keyspace(Operation* operation, const ShardMap& map) {
  const ByteView payload = operation->payload.view();
  KeyspaceCommand command;
  return decode_keyspace_command(payload, &command) && operation->group != kControlGroup &&
         operation->kind == kind_of(keyspace_command_head(payload)) &&
         (operation->kind == OperationKind::keyspace_read || is_for_shard_leader(*operation)) &&
         (command.root.empty() || adopt_key(operation, view_of(command.root), map));
}

bool validate_journal_close(Operation* operation, const ShardMap&) {
  JournalId reader{};
  return is_for_shard_leader(*operation) &&
         decode_journal_close(operation->payload.view(), &reader).ok();
}

}  // namespace

constexpr std::array<OperationTraits, kOperationKindCount> kOperationKinds = {{
    {OperationKind::get, OperationClass::read, "get", validate_get},
    {OperationKind::put, OperationClass::key_write, "put", validate_key_write},
    {OperationKind::erase, OperationClass::key_write, "delete", validate_key_write},
    {OperationKind::scan, OperationClass::read, "range", validate_scan},
    {OperationKind::fence, OperationClass::write, nullptr, validate_fence},
    {OperationKind::release, OperationClass::read, nullptr, validate_release},
    {OperationKind::txn, OperationClass::write, "txn", validate_txn},
    {OperationKind::txn_step, OperationClass::write, "txn", validate_txn_step},
    {OperationKind::txn_read, OperationClass::read, "txn", validate_txn_read},
    {OperationKind::decisions, OperationClass::read, nullptr, validate_txn_list},
    {OperationKind::watch_start, OperationClass::watch_read, nullptr, validate_watch_read},
    {OperationKind::watch_list, OperationClass::watch_read, nullptr, validate_watch_read},
    {OperationKind::watch_changes, OperationClass::watch_read, nullptr, validate_watch_read},
    {OperationKind::area, OperationClass::write, nullptr, validate_area},
    {OperationKind::lease, OperationClass::write, "lease update", validate_lease},
    {OperationKind::records, OperationClass::read, nullptr, validate_record_scan},
    {OperationKind::close_journal, OperationClass::write, nullptr, validate_journal_close},
    {OperationKind::split, OperationClass::write, nullptr, validate_split},
    {OperationKind::keyspace_read, OperationClass::read, "keyspace read", validate_keyspace},
    {OperationKind::keyspace_write, OperationClass::write, "keyspace write", validate_keyspace},
    {OperationKind::keyspace_lease, OperationClass::write, "keyspace lease", validate_keyspace},
    {OperationKind::keyspace_changes, OperationClass::watch_read, nullptr, validate_keyspace},
    {OperationKind::leader_query, OperationClass::read, nullptr, validate_leader_query},
}};

static_assert(std::ranges::all_of(kOperationKinds, [](const OperationTraits& row) {
  return &kOperationKinds.at(static_cast<size_t>(row.kind)) == &row;
}));

}  // namespace grey::kv
