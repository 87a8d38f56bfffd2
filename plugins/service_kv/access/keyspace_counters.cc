#include "access/keyspace_counters.h"

#include <utility>

#include "grey/glue/transient_series.h"
#include "shard/versioned/keyspace_keys.h"
#include "versioned/keyspace_call.h"

namespace grey::kv {
namespace {

constexpr uint64_t kCountedKeyspaceCheckNs = 2'000'000'000;

}  // namespace

void KeyspaceCounters::count(std::string_view keyspace, RequestKind kind, const char* code,
                             bool exists) {
  auto entry = keyspaces_.find(keyspace);
  if (entry == keyspaces_.end()) {
    KeyspaceLabels::Claim label = labels_->admit(keyspace);
    const std::string name(label ? keyspace : kOtherKeyspaces);
    entry = keyspaces_.try_emplace(name, Keyspace{std::move(label)}).first;
    if (!router_->calls()->stopping() && !std::exchange(is_checking_, true)) {
      router_->calls()->spawn(check_keyspaces());
    }
  }
  auto& [name, counted] = *entry;
  counted.was_found = counted.was_found || exists;
  for (const Counter& each : counted.counters) {
    if (each.kind == kind && each.code == code) return each.instrument->add(1);
  }
  const std::string labels =
      keyspace_label(name) + ",operation=\"" + traits_of(kind).name + "\",code=\"" + code + '"';
  counted.counters.push_back(
      {kind, code,
       transient_series(meter_, MetricKind::counter, "grey_kv_keyspace_requests_total",
                        "Requests of this node's clients to a keyspace, by operation and code.",
                        labels)});
  counted.counters.back().instrument->add(1);
}

Async<> KeyspaceCounters::check_keyspaces() {
  while (co_await router_->calls()->sleep(kCountedKeyspaceCheckNs)) {
    if (keyspaces_.size() == keyspaces_.count(kOtherKeyspaces)) break;
    if (router_->refusal() != KvCode::ok) continue;
    std::map<uint32_t, Names> doubtful;  // by group
    for (auto& [name, counted] : keyspaces_) {
      if (std::exchange(counted.was_found, false) || !counted.label) continue;
      doubtful[router_->map().group_of(view_of(keyspace_root(name)))].insert(name);
    }
    std::vector<Async<>> checks;
    checks.reserve(doubtful.size());
    for (auto& [group, names] : doubtful) checks.push_back(forget_missing(group, std::move(names)));
    co_await when_all(std::move(checks));
  }
  is_checking_ = false;
}

// A stale read does not wake a quiescent shard.
Async<> KeyspaceCounters::forget_missing(uint32_t group, Names names) {
  KeyspaceCall call{keyspace_op::encode<keyspace_op::ListKeyspaces>(""),
                    router_->own_loop()->now_ns() + kCountedKeyspaceCheckNs, KvConsistency::stale};
  call.group = group;
  const KeyspaceReply* listing = co_await ask_keyspace(router_, std::move(call));
  if (listing->code != KvCode::ok) co_return;
  for (const KvVersionedItem& item : listing->items) names.erase(string_of(item.key));
  std::erase_if(keyspaces_, [&names](const auto& each) {
    return !each.second.was_found && names.contains(each.first);
  });
}

}  // namespace grey::kv
