#include "testing/messages.h"

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <stdexcept>

#include "grey/common/base64.h"
#include "wire/json_mapping.h"
#include "wire/json_reader.h"
#include "wire/protobuf.h"

namespace grey::etcd {

namespace {

std::string big_endian(uint64_t number, int bytes) {
  std::string out;
  while (bytes-- != 0) out += static_cast<char>(number >> (8 * bytes));
  return out;
}

std::string describe_event(std::string_view protobuf) {
  const MessageView<Message::event> event(protobuf);
  const MessageView<Message::key_value> item(event.bytes("kv"));
  const MessageView<Message::key_value> previous(event.bytes("prev_kv"));
  return std::string(item.bytes("key")) +
         (event.flag("type") ? " deleted" : "=" + abbreviated(item.bytes("value"))) +
         (event.has("prev_kv") ? "(" + abbreviated(previous.bytes("value")) + ")" : "");
}

}  // namespace

std::string protobuf_of(Message message, std::string_view json) {
  std::string out;
  const std::string problem = protobuf_from_json(message, &json, &out);
  if (!problem.empty()) throw std::invalid_argument(problem);
  return out;
}

std::string json_of(Message message, std::string_view protobuf) {
  std::string json;
  append_json(message, protobuf, &json);
  return json;
}

std::string grpc_frame(std::string_view message) {
  return big_endian(message.size(), 5).append(message);
}

std::string http2_frame(uint8_t type, uint8_t flags, uint32_t stream, std::string_view payload) {
  return (big_endian(payload.size(), 3) + big_endian(type, 1) + big_endian(flags, 1) +
          big_endian(stream, 4))
      .append(payload);
}

std::string create_watch(std::string_view key, std::string_view fields) {
  return R"({"create_request":{"key":")" + to_base64(key) + '"' + std::string(fields) + "}}";
}

std::string cancel_watch(int64_t id) {
  return R"({"cancel_request":{"watch_id":)" + std::to_string(id) + "}}";
}

std::string abbreviated(std::string_view value) {
  if (value.size() < 10 || value.substr(1) != value.substr(0, value.size() - 1)) {
    return std::string(value);
  }
  return std::to_string(value.size()) + '*' + value.front();
}

std::string describe_watch_response(std::string_view protobuf) {
  const MessageView<Message::watch_response> view(protobuf);
  if (!view.is_valid()) return "malformed";
  const MessageView<Message::header> header(view.bytes("header"));
  std::string text =
      std::to_string(view.integer("watch_id")) + '@' + std::to_string(header.integer("revision"));
  if (view.flag("created")) text += " created";
  if (view.flag("canceled")) text += " canceled";
  if (view.has("cancel_reason")) text.append(": ").append(view.bytes("cancel_reason"));
  if (view.has("compact_revision")) {
    text += " compacted at " + std::to_string(view.integer("compact_revision"));
  }
  constexpr FieldName<Message::watch_response> kEvents = "events";
  visit_fields(Message::watch_response, protobuf, [&](size_t index, const FieldValue& value) {
    if (index == kEvents.index) text += ' ' + describe_event(value.bytes);
    return true;
  });
  return view.flag("fragment") ? text + " fragment" : text;
}

Lines Reply::take_protobuf() {
  Lines messages;
  std::string_view rest = body;
  for (size_t end = 0; is_json && (end = rest.find('\n')) != rest.npos;) {
    const boost::json::value line = boost::json::parse(rest.substr(0, end));
    if (const auto* result = line.as_object().if_contains("result")) {
      messages.push_back(protobuf_of(type, boost::json::serialize(*result)));
    } else {
      grpc_status = static_cast<int>(line.at("error").at("grpc_code").as_int64());
    }
    rest.remove_prefix(end + 1);
  }
  while (!is_json && rest.size() >= 5) {
    size_t size = 0;
    for (const char byte : rest.substr(0, 5)) size = size << 8U | static_cast<uint8_t>(byte);
    if (rest.size() - 5 < size) break;
    messages.emplace_back(rest.substr(5, size));
    rest.remove_prefix(5 + size);
  }
  std::string(rest).swap(body);
  return messages;
}

Lines Reply::take_json() {
  Lines messages = take_protobuf();
  for (std::string& message : messages) message = json_of(type, message);
  return messages;
}

Lines Reply::take_watch_responses() {
  Lines messages = take_protobuf();
  for (std::string& message : messages) message = describe_watch_response(message);
  return messages;
}

}  // namespace grey::etcd
