// The messages between replicas. They travel on kChannelConsensus, with the group as the route.
#ifndef GREY_LIBRAFT_MESSAGE_H_
#define GREY_LIBRAFT_MESSAGE_H_

#include <optional>
#include <string>
#include <vector>

#include "entry.h"

namespace libraft {

enum class Kind : uint8_t {
  // libraft's messages.
  append,         // at: the preceding entry; number: the commit index; id: the last match; entries
  append_result,  // at.index: the last match, or a hint; number: the rejected index, or 0
  vote,           // at: the last entry; flag: the leader asked for this election
  vote_result,    // flag: granted
  timeout_now,    // at: the last entry
  offer,          // at: the base of the leader's log; a follower without it needs a snapshot
  // The adapter's messages.
  commit,       // at: a committed entry
  read,         // id
  read_result,  // id; at: the read index
  confirm,      // id: a round in which the leader confirms its term
  confirmed,    // id
  empty,        // the sender does not know the members
  members,      // members; at: the base of the sender's log
  fetch,        // id: a snapshot transfer; number: the chunk that is wanted
  chunk,        // id; number; at: the snapshot's position; flag: the last chunk; data
};

struct Message {
  Kind kind;
  uint64_t term = 0;  // the sender's; set by the outbox
  uint64_t id = 0;
  uint64_t number = 0;
  Position at{};
  bool flag = false;
  std::vector<Entry> entries{};
  grey::Buffer data{};
  Members members{};
};

std::string encode(const Message& message);
std::optional<Message> decode(grey::ByteView bytes);

}  // namespace libraft

#endif  // GREY_LIBRAFT_MESSAGE_H_
