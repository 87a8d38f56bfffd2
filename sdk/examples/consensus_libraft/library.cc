#include "library.h"

namespace libraft {
namespace {

size_t command_bytes(const grey::Buffer& payload) {
  return sizeof(uint64_t) + payload.size();
}

raft_buffer put_command(uint64_t timestamp_ms, const grey::Buffer& payload, uint8_t* into) {
  grey::WireMemory memory(into);
  grey::WireWriter out(&memory);
  out.number(timestamp_ms);
  out.raw(payload.view());
  return {into, command_bytes(payload)};
}

raft_configuration to_configuration(const LogState& state) {
  raft_configuration configuration{};
  raft_configuration_init(&configuration);
  for (const grey::ReplicaPlacement& member : state.members) {
    require(raft_configuration_add(&configuration, member.node_number,
                                   std::to_string(member.node_number).c_str(), RAFT_VOTER));
  }
  return configuration;
}

}  // namespace

raft_buffer to_command(uint64_t timestamp_ms, const grey::Buffer& payload) {
  return put_command(timestamp_ms, payload, allocate<uint8_t>(command_bytes(payload)));
}

raft_entry* to_batch(const std::vector<Entry>& entries) {
  size_t size = 0;
  for (const Entry& entry : entries) size += command_bytes(entry.payload);
  auto* batch = allocate<uint8_t>(size);
  auto* result = allocate<raft_entry>(entries.size());
  for (size_t i = 0, offset = 0; i < entries.size(); ++i) {
    const auto& [at, payload] = entries[i];
    result[i] = {at.term, RAFT_COMMAND, put_command(at.timestamp_ms, payload, batch + offset),
                 batch};
    offset += result[i].buf.len;
  }
  return result;
}

raft_entry* to_loaded(const LogState& state, const std::deque<Entry>& entries) {
  auto* result = allocate<raft_entry>(entries.size());
  for (size_t i = 0; i < entries.size(); ++i) {
    const auto& [at, payload] = entries[i];
    if (at.index == 1) {  // libraft expects the configuration here
      raft_configuration configuration = to_configuration(state);
      result[i] = {at.term, RAFT_CHANGE, {}, nullptr};
      require(raft_configuration_encode(&configuration, &result[i].buf));
      raft_configuration_close(&configuration);
    } else {
      result[i] = {at.term, RAFT_COMMAND, to_command(at.timestamp_ms, payload), nullptr};
    }
  }
  return result;
}

raft_snapshot* to_snapshot(const LogState& state) {
  auto* snapshot = allocate<raft_snapshot>();
  *snapshot = {.index = state.base.index,
               .term = state.base.term,
               .configuration = to_configuration(state),
               .configuration_index = 1,
               .bufs = allocate<raft_buffer>(),
               .n_bufs = 1};
  return snapshot;
}

}  // namespace libraft
