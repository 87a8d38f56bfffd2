#include "message.h"

namespace libraft {

// A misconfigured peer may run another consensus plugin on the same channel.
constexpr std::string_view kProtocol = "LRF1";

std::string encode(const Message& message) {
  std::string bytes(kProtocol);
  grey::WireWriter out(&bytes);
  out.number(static_cast<uint8_t>(message.kind));
  for (const uint64_t number : {message.term, message.id, message.number}) out.number(number);
  put_position(message.at, &out);
  out.number(static_cast<uint8_t>(message.flag));
  out.bytes(message.data.view());
  put_members(message.members, &out);
  for (const Entry& entry : message.entries) put_entry(entry, &out);
  return bytes;
}

std::optional<Message> decode(grey::ByteView bytes) {
  grey::WireReader in(bytes);
  if (text_of(in.raw(kProtocol.size())) != kProtocol) return std::nullopt;
  Message message{.kind = static_cast<Kind>(in.number<uint8_t>()),
                  .term = in.number<uint64_t>(),
                  .id = in.number<uint64_t>(),
                  .number = in.number<uint64_t>(),
                  .at = get_position(&in),
                  .flag = in.number<uint8_t>() != 0,
                  .data = grey::Buffer::copy_of(in.bytes()),
                  .members = get_members(&in)};
  while (in.remaining() != 0) message.entries.push_back(get_entry(&in));
  if (!in.ok() || message.kind > Kind::chunk) return std::nullopt;
  return message;
}

}  // namespace libraft
