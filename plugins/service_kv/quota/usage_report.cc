#include "quota/usage_report.h"

#include "layout/message_head.h"
#include "layout/quota_limits.h"

namespace grey::kv {

std::string encode_usage_report(const UsageReport& report) {
  std::string message;
  WireWriter writer = write_message(MessageType::quota_usage, &message);
  writer.number(static_cast<uint32_t>(report.prefixes.size()));
  for (const std::string& prefix : report.prefixes) writer.text(prefix);
  writer.number(static_cast<uint32_t>(report.replicas.size()));
  for (const UsageReport::Replica& replica : report.replicas) {
    writer.number(replica.shard);
    writer.number(replica.term);
    writer.number(replica.index);
    for (const uint64_t bytes : replica.bytes) writer.number(bytes);
  }
  return message;
}

bool decode_usage_report(ByteView message, UsageReport* out) {
  *out = {};
  WireReader reader = read_message(MessageType::quota_usage, message);
  const auto prefixes = reader.number<uint32_t>();
  if (!reader.ok() || prefixes > kMaxQuotas) return false;
  for (uint32_t i = 0; i < prefixes; ++i) out->prefixes.emplace_back(reader.text());
  const auto replicas = reader.number<uint32_t>();
  for (uint32_t i = 0; i < replicas && reader.ok(); ++i) {
    UsageReport::Replica& replica = out->replicas.emplace_back();
    replica.shard = reader.number<uint32_t>();
    replica.term = reader.number<uint64_t>();
    replica.index = reader.number<uint64_t>();
    replica.bytes.resize(prefixes);
    for (uint64_t& bytes : replica.bytes) bytes = reader.number<uint64_t>();
  }
  return reader.done();
}

}  // namespace grey::kv
