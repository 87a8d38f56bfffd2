// The types of the messages on the service channel (docs/formats/service-messages.md). Each begins
// with its type and its version.
#ifndef GREY_SERVICE_KV_MESSAGE_H_
#define GREY_SERVICE_KV_MESSAGE_H_

#include <cstdint>

namespace grey::kv {

enum class MessageType : uint8_t {
  genesis_state = 1,
  genesis_offer = 2,
  genesis_accept = 3,
  genesis_commit = 4,
  invitation = 5,
  members_request = 6,
  members_reply = 7,
  forward_requests = 16,
  forward_replies = 17,
  report_request = 32,
  report_reply = 33,
  transfer_orders = 34,
  transfer_results = 35,
  verb_request = 36,
  verb_reply = 37,
  facts_request = 38,
  facts_reply = 39,
  view_page_request = 40,
  view_page_reply = 41,
  view_lease = 42,
  view_digest_request = 43,
  view_digest_reply = 44,
  refill = 45,
  departure_request = 46,
  departure_reply = 47,
  verify_progress = 55,
  survey_request = 56,
  survey_reply = 57,
  stale_request = 70,
  stale_offer = 71,
  rules_request = 80,
  rules_reply = 81,
  audit_request = 82,
  audit_reply = 83,
  quota_usage = 90,
};
inline constexpr uint8_t kMessageVersion = 1;

// Whether the message ends a call of runtime/peer_rpc.h.
constexpr bool is_reply(MessageType type) {
  return type == MessageType::report_reply || type == MessageType::transfer_results ||
         type == MessageType::verb_reply || type == MessageType::view_page_reply ||
         type == MessageType::view_digest_reply || type == MessageType::survey_reply ||
         type == MessageType::rules_reply || type == MessageType::audit_reply ||
         type == MessageType::facts_reply || type == MessageType::departure_reply;
}

constexpr MessageType reply_type_of(MessageType request) {
  return static_cast<MessageType>(static_cast<uint8_t>(request) + 1);
}

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_MESSAGE_H_
