#include "shard/lease_command.h"

#include "shard/command_type.h"
#include "shard/lease_records.h"

namespace grey::kv {
namespace {

constexpr uint8_t kLeaseCommandVersion = 1;

}  // namespace

Buffer encode_lease_steps(const std::vector<LeaseStep>& steps) {
  std::string bytes;
  WireWriter writer(&bytes);
  writer.number(static_cast<uint8_t>(CommandType::lease));
  writer.number(kLeaseCommandVersion);
  const auto session = steps.size() == 1 ? steps.front().session : std::nullopt;
  writer.number(static_cast<uint16_t>(kStamped | (session ? kWithSession : 0)));
  writer.number(ShardTime{0});
  writer.number(static_cast<uint32_t>(steps.size()));
  for (const LeaseStep& step : steps) {
    writer.number(static_cast<uint8_t>(step.verb));
    writer.raw(view_of_lease(step.id));
    writer.number(step.amount);
    writer.text(step.identity);
  }
  if (session) {
    uint8_t encoded[kSessionBytes];
    write_session(*session, encoded);
    writer.raw({encoded, kSessionBytes});
  }
  return Buffer::copy_of(bytes);
}

Status decode_lease_steps(ByteView bytes, ShardTime* stamp, std::vector<LeaseStep>* steps) {
  WireReader reader(bytes);
  reader.number<uint8_t>();
  bool known = reader.number<uint8_t>() == kLeaseCommandVersion;
  const auto flags = reader.number<uint16_t>();
  known = known && (flags & ~kWithSession) == kStamped;
  *stamp = reader.number<uint64_t>();
  const auto count = reader.number<uint32_t>();
  if (count > kMaxLeaseSteps || !has_type(bytes, CommandType::lease)) reader.spoil();
  steps->clear();
  while (steps->size() < count && reader.ok() && known) {
    steps->push_back({static_cast<LeaseVerb>(reader.number<uint8_t>()), read_lease_id(&reader),
                      reader.number<uint64_t>(), std::string(reader.text())});
    known = steps->back().verb <= LeaseVerb::enable;
  }
  if (known && (flags & kWithSession) != 0) {
    const CommandSession session = read_session(&reader);
    const bool is_grant = steps->size() == 1 && steps->front().verb == LeaseVerb::grant;
    if (!is_grant || session.serial == 0 || session.retention_ms == 0) reader.spoil();
    if (reader.ok()) steps->front().session = session;
  }
  if (!known && reader.ok()) {
    return make_status(StatusCode::incompatible,
                       "the log contains a lease command from a newer version; upgrade this node");
  }
  return reader.done() ? ok_status()
                       : make_status(StatusCode::corruption, "malformed lease command");
}

Buffer encode_lease_results(const std::vector<LeaseResult>& results) {
  std::string bytes;
  WireWriter writer(&bytes);
  for (const LeaseResult& result : results) {
    writer.number(static_cast<uint8_t>(result.outcome));
    writer.number(result.remaining_ms);
    writer.text(result.owner);
    write_groups(result.groups, &writer);
    writer.number(result.pending);
  }
  return Buffer::copy_of(bytes);
}

bool decode_lease_results(ByteView bytes, std::vector<LeaseResult>* results) {
  WireReader reader(bytes);
  results->clear();
  while (reader.remaining() != 0) {
    results->push_back({static_cast<LeaseOutcome>(reader.number<uint8_t>()),
                        reader.number<uint64_t>(), std::string(reader.text()), read_groups(&reader),
                        reader.number<uint64_t>()});
    if (results->back().outcome > LeaseOutcome::serial_expired) reader.spoil();
  }
  return reader.done();
}

}  // namespace grey::kv
