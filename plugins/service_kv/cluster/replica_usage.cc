#include "cluster/replica_usage.h"

#include "grey/glue/wire.h"

namespace grey::kv {
namespace {

constexpr uint64_t kUnknownUsage = UINT64_MAX;

std::optional<uint64_t> read_usage_field(WireReader* reader) {
  const auto value = reader->number<uint64_t>();
  return value == kUnknownUsage ? std::nullopt : std::optional(value);
}

}  // namespace

std::string encode_usage(const NodeUsage& usage) {
  std::string bytes;
  WireWriter writer(&bytes);
  writer.number(static_cast<uint32_t>(usage.size()));
  for (const auto& [group, replica] : usage) {
    writer.number(group);
    writer.number(replica.keys.value_or(kUnknownUsage));
    writer.number(replica.bytes.value_or(kUnknownUsage));
  }
  return bytes;
}

bool decode_usage(ByteView bytes, NodeUsage* out) {
  WireReader reader(bytes);
  for (auto left = reader.number<uint32_t>(); left != 0 && reader.ok(); --left) {
    Usage& replica = (*out)[reader.number<uint32_t>()];
    replica.keys = read_usage_field(&reader);
    replica.bytes = read_usage_field(&reader);
  }
  return reader.done();
}

}  // namespace grey::kv
