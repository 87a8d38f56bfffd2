// The ports that the operator has given to keyspaces, as records of the control state
// (docs/formats/control-state.md).
#ifndef GREY_SERVICE_KV_VERSIONED_KEYSPACE_PORTS_H_
#define GREY_SERVICE_KV_VERSIONED_KEYSPACE_PORTS_H_

#include <charconv>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "layout/control_state.h"

namespace grey::kv {

inline constexpr uint32_t kKeyspacePortLevel = 5;  // the feature level
inline constexpr size_t kMaxKeyspacePorts = 256;
inline constexpr std::string_view kPortRecordPrefix = "keyspace-port/";

using KeyspacePorts = std::map<std::string, uint16_t>;  // by keyspace

inline std::string port_record_key(std::string_view keyspace) {
  return std::string(kPortRecordPrefix).append(keyspace);
}

// Of "host:port" or of a number. 0 if there is none.
inline uint16_t port_in(std::string_view text) {
  text.remove_prefix(text.rfind(':') + 1);
  uint16_t port = 0;
  std::from_chars(text.data(), text.data() + text.size(), port);
  return port;
}

inline KeyspacePorts keyspace_ports_of(const ControlState& state) {
  KeyspacePorts ports;
  for (auto record = state.others.lower_bound(port_record_key(""));
       record != state.others.end() && record->first.starts_with(kPortRecordPrefix); ++record) {
    if (const uint16_t port = port_in(record->second); port != 0) {
      ports.emplace(record->first.substr(kPortRecordPrefix.size()), port);
    }
  }
  return ports;
}

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_VERSIONED_KEYSPACE_PORTS_H_
