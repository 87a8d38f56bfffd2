// Log entries and member lists, in the form that the log file and the messages share.
#ifndef GREY_LIBRAFT_ENTRY_H_
#define GREY_LIBRAFT_ENTRY_H_

#include <vector>

#include "grey/glue/wire.h"
#include "grey/group.h"

namespace libraft {

using Status = grey::Status;
using StatusCode = grey::StatusCode;

struct Position {
  uint64_t index = 0;
  uint64_t term = 0;
  uint64_t timestamp_ms = 0;
};

struct Entry {
  Position at;
  grey::Buffer payload;  // empty in the first entry of a term

  uint64_t bytes() const { return sizeof(Position) + payload.size(); }
};

inline void put_position(const Position& at, grey::WireWriter<>* out) {
  for (const uint64_t number : {at.index, at.term, at.timestamp_ms}) out->number(number);
}

inline Position get_position(grey::WireReader* in) {
  return {in->number<uint64_t>(), in->number<uint64_t>(), in->number<uint64_t>()};
}

inline void put_entry(const Entry& entry, grey::WireWriter<>* out) {
  put_position(entry.at, out);
  out->bytes(entry.payload.view());
}

inline Entry get_entry(grey::WireReader* in) {
  return {get_position(in), grey::Buffer::copy_of(in->bytes())};
}

using Members = std::vector<grey::ReplicaPlacement>;  // voters, by replica id

inline void put_members(const Members& members, grey::WireWriter<>* out) {
  out->number(static_cast<uint32_t>(members.size()));
  for (const grey::ReplicaPlacement& member : members) {
    out->number(member.replica_id);
    out->number(member.node_number);
  }
}

inline Members get_members(grey::WireReader* in) {
  Members members;
  for (auto count = in->number<uint32_t>(); count != 0 && in->ok(); --count) {
    members.push_back({in->number<uint64_t>(), in->number<uint32_t>(), grey::ReplicaRole::voter});
  }
  return members;
}

}  // namespace libraft

#endif  // GREY_LIBRAFT_ENTRY_H_
