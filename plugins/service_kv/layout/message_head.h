// The type and the version, with which each message between services begins.
#ifndef GREY_SERVICE_KV_LAYOUT_MESSAGE_HEAD_H_
#define GREY_SERVICE_KV_LAYOUT_MESSAGE_HEAD_H_

#include "grey/glue/wire.h"
#include "layout/message.h"

namespace grey::kv {

template <typename Bytes>
WireWriter<Bytes> write_message(MessageType type, Bytes* out) {
  WireWriter<Bytes> writer(out);
  writer.number(static_cast<uint8_t>(type));
  writer.number(kMessageVersion);
  return writer;
}

// The reader fails if the message has another type or version.
inline WireReader read_message(MessageType type, ByteView message) {
  WireReader reader(message);
  const bool has_type = reader.number<uint8_t>() == static_cast<uint8_t>(type);
  if (reader.number<uint8_t>() != kMessageVersion || !has_type) reader.spoil();
  return reader;
}

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_LAYOUT_MESSAGE_HEAD_H_
