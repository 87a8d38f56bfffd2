#include "quota/usage_report.h"

#include "layout/field_codec.h"
#include "layout/quota_limits.h"

namespace grey::kv {
namespace {

constexpr auto kUsageReportFields = [](auto& codec, Is<UsageReport> auto& report) {
  codec.header(MessageType::quota_usage);
  codec.list(report.prefixes, kPlainFields, kMaxQuotas);
  codec.list(report.replicas, [&report](auto& item, Is<UsageReport::Replica> auto& replica) {
    item(replica.shard, replica.term, replica.index);
    item.derive(replica.bytes, std::vector<uint64_t>(report.prefixes.size()));
    for (auto& bytes : replica.bytes) item(bytes);
  });
};

}  // namespace

std::string encode_usage_report(const UsageReport& report) {
  return encode_fields(kUsageReportFields, report);
}

bool decode_usage_report(ByteView message, UsageReport* out) {
  return decode_fields(message, kUsageReportFields, out);
}

}  // namespace grey::kv
