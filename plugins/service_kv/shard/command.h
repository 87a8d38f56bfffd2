// What a client's write looks like in the log (docs/formats/commands.md).
#ifndef GREY_SERVICE_KV_COMMAND_H_
#define GREY_SERVICE_KV_COMMAND_H_

#include <cstdint>
#include <optional>
#include <vector>

#include "grey/glue/bytes.h"
#include "grey/glue/wire.h"
#include "grey/kv.h"
#include "grey/status.h"
#include "shard/command_type.h"
#include "shard/session_table.h"
#include "shard/shard_clock.h"

namespace grey::kv {

// Version 2 is version 1 with a session, version 3 one with several revisions in its condition,
// version 4 one with a time to live. Each is written only where it is needed.
inline constexpr uint8_t kCommandVersion = 4;

// Whose write it is, so that it is done once however often it is sent.
struct CommandSession {
  ClientId client{};
  uint64_t serial = 0;        // from 1
  uint64_t retention_ms = 0;  // not 0; of the node that the client spoke to
  uint32_t fingerprint = 0;   // of all of the command but its session
  // Feature level 4. The command only asks for the outcome of an earlier attempt, and is never
  // executed. Without such an attempt, its outcome is kQuotaExceeded.
  bool over_quota = false;
};

inline constexpr uint8_t kWithSession = 1;  // a command's flag
inline constexpr uint64_t kSessionBytes = 16 + 8 + 8 + 4;
// Writes kSessionBytes bytes.
void write_session(const CommandSession& session, uint8_t* out);
CommandSession read_session(WireReader* reader);

// Key and value are borrowed from what it was decoded from.
struct Command {
  CommandType type = CommandType::put;
  KvCondition condition = KvCondition::none;
  uint64_t revision = 0;  // for KvCondition::revision_is, else zero
  ByteView key{nullptr, 0};
  ByteView value{nullptr, 0};  // empty for erase
  std::optional<CommandSession> session = std::nullopt;
  std::vector<uint64_t> revisions = {};  // for KvCondition::one_of and none_of, else empty
  uint64_t ttl_ms = 0;                   // of a put; 0: the value stays
  ShardTime stamp = 0;                   // with a time to live, see stamped()
};

// Whether it may be done to a key of this revision; 0: a key that is missing.
bool condition_holds(const Command& command, uint64_t revision);

// The same write has the same, in all versions.
uint32_t fingerprint_of(const Command& command);

// One allocation, one copy of key and value.
Buffer encode_command(const Command& command);

// A command with a time to live, a transaction too, says when it was proposed, which only the
// leader knows: stamped() makes a copy that says so. The others it leaves alone.
bool wants_stamp(ByteView command);
Buffer stamped(const Buffer& command, ShardTime stamp);

// `corruption` when the bytes contradict themselves, `incompatible` when a newer build wrote them:
// the text is a sentence for the log.
Status decode_command(ByteView bytes, Command* out);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_COMMAND_H_
