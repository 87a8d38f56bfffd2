// The encoding of messages between Redis plugins (docs/formats/resp-messages.md).
#ifndef GREY_PLUGINS_API_RESP_BUS_MESSAGE_H_
#define GREY_PLUGINS_API_RESP_BUS_MESSAGE_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace grey::resp {

inline constexpr uint32_t kChannelResp = 7;
inline constexpr uint8_t kBusVersion = 1;

enum class BusType : uint8_t {
  hello = 1,
  publish = 2,
  pubsub_query = 3,
  turn_claim = 4,
  turn_release = 5,
  script_add = 6,
  script_fetch = 7,
  script_flush = 8,
  scan_place = 9,
  script_fetch_with_origin = 10,
};

enum class BusKind : uint8_t { one_way = 0, request = 1, reply = 2 };

struct BusMessage {
  BusType type = BusType::hello;  // possibly one of a later version
  BusKind kind = BusKind::one_way;
  uint64_t call_id = 0;
  std::string_view body = {};
};

// What precedes the body.
std::string encode_bus_header(const BusMessage& message);
// The results of decoders point into `bytes`.
std::optional<BusMessage> decode_bus_message(std::string_view bytes);

// Most bodies are a sequence of texts or of numbers.
void append_text(std::string* bytes, std::string_view text);
void append_number(std::string* bytes, uint64_t number);
// Nothing if the sequence is truncated or has more than `max_count` elements.
std::optional<std::vector<std::string_view>> decode_texts(std::string_view bytes, size_t max_count);
std::optional<std::vector<uint64_t>> decode_numbers(std::string_view bytes, size_t max_count);

}  // namespace grey::resp

#endif  // GREY_PLUGINS_API_RESP_BUS_MESSAGE_H_
