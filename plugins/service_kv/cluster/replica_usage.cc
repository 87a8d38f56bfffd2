#include "cluster/replica_usage.h"

#include "layout/field_codec.h"

namespace grey::kv {
namespace {

constexpr auto kNodeUsageFields = [](auto& codec, Is<NodeUsage> auto& usage) {
  codec.list(usage, [](auto& entry, auto& group, Is<Usage> auto& replica) {
    entry(group);
    entry.optional(replica.keys);
    entry.optional(replica.bytes);
  });
};

}  // namespace

std::string encode_usage(const NodeUsage& usage) {
  return encode_fields(kNodeUsageFields, usage);
}

bool decode_usage(ByteView bytes, NodeUsage* out) {
  return decode_fields(bytes, kNodeUsageFields, out);
}

}  // namespace grey::kv
