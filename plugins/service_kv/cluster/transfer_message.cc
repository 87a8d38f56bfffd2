#include "cluster/transfer_message.h"

#include "layout/field_codec.h"

namespace grey::kv {
namespace {

constexpr auto kTransferOrderFields = [](auto& codec, Is<TransferOrder> auto& order) {
  codec(order.group, order.term, order.to);
};

constexpr auto kTransferOrdersFields = [](auto& codec, Is<TransferOrders> auto& message) {
  codec.header(MessageType::transfer_orders);
  codec(message.id, message.keep_ns);
  codec.list(message.orders, kTransferOrderFields);
};

constexpr auto kTransferResultFields = [](auto& codec, Is<TransferResult> auto& result) {
  codec(result.group);
  codec.enumerator(result.outcome, TransferOutcome::uncertain);
  codec(result.reason);
};

constexpr auto kTransferResultsFields = [](auto& codec, Is<TransferResults> auto& message) {
  codec.header(MessageType::transfer_results);
  codec(message.id);
  codec.list(message.results, kTransferResultFields);
};

}  // namespace

std::vector<uint8_t> encode_transfer_orders(const TransferOrders& message) {
  return encode_fields<std::vector<uint8_t>>(kTransferOrdersFields, message);
}

std::vector<uint8_t> encode_transfer_results(const TransferResults& message) {
  return encode_fields<std::vector<uint8_t>>(kTransferResultsFields, message);
}

bool decode_transfer_orders(ByteView bytes, TransferOrders* out) {
  return decode_fields(bytes, kTransferOrdersFields, out);
}

bool decode_transfer_results(ByteView bytes, TransferResults* out) {
  return decode_fields(bytes, kTransferResultsFields, out);
}

}  // namespace grey::kv
