#include "request/write_order.h"

#include <algorithm>
#include <functional>
#include <string_view>

namespace grey::kv {
namespace {

// A failed condition counts: the client has seen the key as it is without the earlier writes.
bool may_have_executed(KvCode result) {
  return result == KvCode::ok || result == KvCode::not_found ||
         result == KvCode::condition_failed || result == KvCode::unknown_outcome;
}

}  // namespace

bool WriteOrder::add(Operation* operation) {
  if (traits_of(operation->kind).category != OperationClass::key_write) return true;
  // Writes that came through different nodes have no order among each other.
  const uint64_t hash = std::hash<std::string_view>{}(text_of(operation->key));
  operation->write().order_key = std::max<uint64_t>(hash + operation->from_node, 1);
  Key& key = keys_[operation->order_key()];
  return key.writes++ == key.in_flight;
}

void WriteOrder::remove(const Operation& operation, KvCode result) {
  if (operation.order_key() == 0) return;
  Key& key = keys_.at(operation.order_key());
  if (--key.writes == 0) {
    keys_.erase(operation.order_key());
  } else if (operation.forward_outcome == ForwardOutcome::done && may_have_executed(result)) {
    key.last_effective = std::max(key.last_effective, operation.sequence);
  }
}

bool WriteOrder::may_send(const Operation& operation, uint32_t node) const {
  if (operation.order_key() == 0) return true;
  const Key& key = keys_.at(operation.order_key());
  return key.in_flight == 0 ||
         (key.node == node && key.term == operation.term && key.last_sent < operation.sequence);
}

void WriteOrder::sent(const Operation& operation, uint32_t node) {
  if (operation.order_key() == 0) return;
  Key& key = keys_.at(operation.order_key());
  ++key.in_flight;
  key.node = node;
  key.term = operation.term;
  key.last_sent = operation.sequence;
}

void WriteOrder::attempt_ended(const Operation& operation) {
  if (operation.order_key() != 0) --keys_.at(operation.order_key()).in_flight;
}

void WriteOrder::in_doubt(const Operation& operation) {
  if (operation.order_key() == 0) return;
  Key& key = keys_.at(operation.order_key());
  key.last_in_doubt = std::max(key.last_in_doubt, operation.sequence);
}

// Writes that are in doubt together are all retried, in order: their sessions promise a retry.
bool WriteOrder::superseded(const Operation& operation) const {
  if (operation.order_key() == 0) return false;
  const Key& key = keys_.at(operation.order_key());
  return operation.sequence < key.last_effective ||
         (!operation.write().doubtful && operation.sequence < key.last_in_doubt);
}

}  // namespace grey::kv
