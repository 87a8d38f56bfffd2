// The first byte of every entry in a shard's log (docs/formats/commands.md).
#ifndef GREY_SERVICE_KV_COMMAND_TYPE_H_
#define GREY_SERVICE_KV_COMMAND_TYPE_H_

#include <cstdint>

#include "grey/bytes.h"

namespace grey::kv {

enum class CommandType : uint8_t {
  put = 1,
  erase = 2,
  time = 3,
  txn = 4,
  prepare = 5,
  commit = 6,
  resolve = 7,
  verdict = 8,
  finish = 9,
  sweep = 10,
  lease = 11,
  area = 12,
  fence = 13,
  close_journal = 14,
  split = 15,
  keyspace = 16,
};

inline bool has_type(ByteView command, CommandType type) {
  return command.size != 0 && command.data[0] == static_cast<uint8_t>(type);
}

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_COMMAND_TYPE_H_
