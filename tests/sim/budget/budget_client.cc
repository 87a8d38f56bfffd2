#include "budget/budget_client.h"

#include <iterator>
#include <string_view>
#include <utility>

#include "grey/glue/plugin.h"

namespace grey::sim {
namespace {

constexpr size_t kValueBytes = 256;
constexpr uint64_t kRequestTimeoutNs = 5'000'000'000;
constexpr std::string_view kKeyspace = "default";

KvVersionedOperation operation_on(KvVersionedVerb verb, ByteView key, ByteView value = {}) {
  KvVersionedOperation operation{};
  operation.verb = verb;
  operation.key = key;
  operation.value = value;
  return operation;
}

}  // namespace

BudgetClient::BudgetClient(uint32_t number, const kv::ShardMap& shards)
    : key_(Buffer::copy_of("budget/keys/" + std::to_string(10'000'000 + number))),
      value_(Buffer::copy_of(std::string(kValueBytes, 'v'))) {
  std::string other(key_.text());
  while (shards.group_of(view_of(other)) == shards.group_of(key_.view())) other += '+';
  other_key_ = Buffer::copy_of(other);
}

void BudgetClient::submit_plain(Loop* loop, KvService* service, KvOperation operation) {
  KvRequest request{};
  request.struct_size = sizeof(request);
  request.operation = operation;
  request.consistency = KvConsistency::linearizable;
  request.deadline_ns = loop->now_ns() + kRequestTimeoutNs;
  request.key = key_.ref();
  if (operation == KvOperation::put) request.value = value_.ref();
  service->submit(loop, &request, this);
}

void BudgetClient::transact(Loop* loop, KvService* service) {
  const KvTxnOperation puts[] = {{KvTxnVerb::put, 0, 0, {}, key_.ref(), value_.ref()},
                                 {KvTxnVerb::put, 0, 0, {}, other_key_.ref(), value_.ref()}};
  KvTxnRequest request{};
  request.struct_size = sizeof(request);
  request.deadline_ns = loop->now_ns() + kRequestTimeoutNs;
  request.then_operations = puts;
  request.then_count = std::size(puts);
  KvTxnOptions options{};
  options.struct_size = sizeof(options);
  query_interface<KvTransactions>(service)->submit(loop, &request, &options, this);
}

void BudgetClient::etcd_update(Loop* loop, KvService* service) {
  KvVersionedOperation txn = operation_on(KvVersionedVerb::txn, {});
  txn.compare_count = txn.then_count = txn.else_count = 1;
  KvVersionedOperation compare = operation_on(KvVersionedVerb::compare, key_.view());
  compare.field = KvVersionedField::mod_revision;
  compare.relation = KvRelation::equal;
  compare.number = mod_revision_;
  const KvVersionedOperation operations[] = {
      txn, compare, operation_on(KvVersionedVerb::put, key_.view(), value_.view()),
      operation_on(KvVersionedVerb::range, key_.view())};
  submit_versioned(loop, service, operations, std::size(operations));
}

void BudgetClient::etcd_get(Loop* loop, KvService* service) {
  const KvVersionedOperation range = operation_on(KvVersionedVerb::range, key_.view());
  submit_versioned(loop, service, &range, 1);
}

void BudgetClient::submit_versioned(Loop* loop, KvService* service,
                                    const KvVersionedOperation* operations, uint32_t count) {
  KvVersionedRequest request{};
  request.struct_size = sizeof(request);
  request.flags = kKvCreateKeyspace;
  request.keyspace = view_of(kKeyspace);
  request.operations = operations;
  request.operation_count = count;
  request.consistency = KvConsistency::linearizable;
  query_interface<KvVersioned>(service)->submit(loop, &request, this);
}

void BudgetClient::done(const KvResponse* response) noexcept {
  finish(response->code, response->message);
}

void BudgetClient::done(const KvTxnResponse* response) noexcept {
  finish(response->code, response->message);
}

void BudgetClient::done(const KvVersionedResponse* response) noexcept {
  finish(response->code, response->message);
  if (response->code != KvCode::ok) return;
  const KvVersionedResult& first = response->results[0];
  if (response->result_count == 1) {
    if (first.item_count != 1) problem_ = "the key is missing";
  } else if (first.more == 0) {
    problem_ = "the compare failed";
  } else {
    mod_revision_ = response->results[1].revision;
  }
}

void BudgetClient::finish(KvCode code, const char* message) {
  if (code == KvCode::ok) return problem_.clear();
  problem_ = "KvCode " + std::to_string(static_cast<uint32_t>(code));
  if (message) problem_.append(": ").append(message);
}

std::string BudgetClient::take_problem() {
  return std::exchange(problem_, kNoResponse);
}

}  // namespace grey::sim
