#include "request/forward_message.h"

#include <algorithm>
#include <bit>
#include <type_traits>

#include "shard/internal_codes.h"

namespace grey::kv {
namespace {

constexpr uint64_t kCopyBytes = 4096;  // bodies up to this are copied

constexpr uint32_t kMaxAllowanceBits = 32;
constexpr unsigned kKindHasTerm = 0x80;

// The consistency in the lowest bit, and above it the allowance's binary logarithm, or 0 for none.
uint8_t read_options_of(const ForwardedRequest& request) {
  const uint64_t bits = std::bit_width(std::max<uint64_t>(request.allowance_bytes, 2) - 1);
  return static_cast<uint8_t>(static_cast<uint64_t>(request.consistency) |
                              (bits > kMaxAllowanceBits ? 0 : bits << 1U));
}

bool header_fits(WireReader* reader, MessageType type) {
  return reader->number<uint8_t>() == static_cast<uint8_t>(type) &&
         reader->number<uint8_t>() == kMessageVersion;
}

// Visits the field that travels as a reply's revision. A peer may send any code for any kind.
template <typename AnyOperation, typename Visit>
auto visit_wire_revision(AnyOperation& operation, KvCode code, Visit visit) {
  if (operation.is_write())
    return code == kOverAllowance ? visit(operation.wanted_allowance) : visit(operation.revision);
  if (code == kResultWithheld) return visit(operation.read().withheld_bytes);
  if (code == kLockUndecided) return visit(operation.read().undecided_group);
  if (operation.kind == OperationKind::release)
    return visit(operation.template read_as<ReleaseProgress>().held_us);
  if (operation.kind == OperationKind::keyspace_read)
    return visit(operation.template read_as<KeyspaceReadProgress>().leader);
  return visit(operation.revision);
}

}  // namespace

uint64_t wire_revision(const Operation& operation) {
  if (operation.forward_outcome != ForwardOutcome::done) return operation.term;
  return visit_wire_revision(operation, operation.code, [](uint64_t field) { return field; });
}

void take_wire_revision(const ForwardedReply& reply, Operation* operation) {
  visit_wire_revision(*operation, reply.code, [&reply](auto& field) {
    field = static_cast<std::remove_reference_t<decltype(field)>>(reply.revision);
  });
}

void ForwardBatch::add(const ForwardedRequest& request, const Buffer& payload) {
  const uint64_t begin = bytes_.size();
  WireWriter writer(&bytes_);
  writer.number<uint64_t>(request.id);
  writer.number<uint32_t>(request.group);
  const unsigned flag = request.term != 0 ? kKindHasTerm : 0;
  writer.number<uint8_t>(static_cast<uint8_t>(static_cast<unsigned>(request.kind) | flag));
  writer.number<uint8_t>(read_options_of(request));
  writer.number<uint64_t>(request.remaining_ns);
  if (request.term != 0) writer.number<uint64_t>(request.term);
  writer.number<uint32_t>(static_cast<uint32_t>(payload.size()));
  end_item(begin, payload);
}

void ForwardBatch::add(const ForwardedReply& reply, const Buffer& value) {
  const uint64_t begin = bytes_.size();
  WireWriter writer(&bytes_);
  writer.number<uint64_t>(reply.id);
  writer.number<uint8_t>(static_cast<uint8_t>(reply.outcome));
  writer.number<uint8_t>(static_cast<uint8_t>(reply.code));
  writer.number<uint32_t>(reply.leader_hint);
  writer.number<uint64_t>(reply.revision);
  writer.number<uint64_t>(reply.expires_ms);
  writer.number<uint64_t>(reply.age_ms);
  writer.number<uint32_t>(static_cast<uint32_t>(value.size()));
  end_item(begin, value);
}

void ForwardBatch::end_item(uint64_t begin, const Buffer& body) {
  const bool copied = body.size() <= kCopyBytes;
  if (copied) WireWriter(&bytes_).raw(body.view());
  const uint64_t added = bytes_.size() - begin;
  if (!segments_.empty() && segments_.back().body.empty()) {
    segments_.back().size += added;
  } else {
    segments_.push_back({begin, added, {}});
  }
  size_ += added;
  if (!copied) {
    segments_.push_back({0, body.size(), body});
    size_ += body.size();
  }
  ++count_;
}

const std::vector<ByteView>& ForwardBatch::parts() {
  header_.clear();
  WireWriter writer(&header_);
  writer.number<uint8_t>(static_cast<uint8_t>(type_));
  writer.number<uint8_t>(kMessageVersion);
  writer.number<uint32_t>(reply_route_);
  writer.number<uint32_t>(count_);
  parts_.clear();
  parts_.push_back({header_.data(), header_.size()});
  for (const Segment& segment : segments_) {
    parts_.push_back(segment.body.empty() ? ByteView{bytes_.data() + segment.offset, segment.size}
                                          : segment.body.view());
  }
  return parts_;
}

void ForwardBatch::clear() {
  count_ = 0;
  size_ = 0;
  bytes_.clear();
  segments_.clear();
}

bool decode_forward_requests(ByteView message, uint32_t* reply_route,
                             std::vector<ForwardedRequest>* out) {
  out->clear();
  WireReader reader(message);
  if (!header_fits(&reader, MessageType::forward_requests)) return false;
  *reply_route = reader.number<uint32_t>();
  const uint32_t count = reader.number<uint32_t>();
  for (uint32_t i = 0; i < count && reader.ok(); ++i) {
    ForwardedRequest request;
    request.id = reader.number<uint64_t>();
    request.group = reader.number<uint32_t>();
    const unsigned flagged_kind = reader.number<uint8_t>();
    const unsigned kind = flagged_kind & ~kKindHasTerm;
    const uint8_t options = reader.number<uint8_t>();
    const uint32_t allowance_bits = options >> 1U;
    request.remaining_ns = reader.number<uint64_t>();
    if (kind != flagged_kind) {
      request.term = reader.number<uint64_t>();
      if (request.term == 0) return false;
    }
    request.payload = reader.bytes();
    if (kind >= kOperationKindCount || allowance_bits > kMaxAllowanceBits) return false;
    if (allowance_bits != 0) request.allowance_bytes = uint64_t{1} << allowance_bits;
    request.kind = static_cast<OperationKind>(kind);
    request.consistency = static_cast<KvConsistency>(options & 1U);
    if (reader.ok()) out->push_back(request);
  }
  return reader.done();
}

bool decode_forward_replies(ByteView message, std::vector<ForwardedReply>* out) {
  out->clear();
  WireReader reader(message);
  if (!header_fits(&reader, MessageType::forward_replies)) return false;
  reader.number<uint32_t>();  // the route stands in requests only
  const uint32_t count = reader.number<uint32_t>();
  for (uint32_t i = 0; i < count && reader.ok(); ++i) {
    ForwardedReply reply;
    reply.id = reader.number<uint64_t>();
    const uint8_t outcome = reader.number<uint8_t>();
    const uint8_t code = reader.number<uint8_t>();
    reply.leader_hint = reader.number<uint32_t>();
    reply.revision = reader.number<uint64_t>();
    reply.expires_ms = reader.number<uint64_t>();
    reply.age_ms = reader.number<uint64_t>();
    reply.value = reader.bytes();
    reply.code = static_cast<KvCode>(code);
    const bool known_code = reply.code <= KvCode::internal || reply.code == kKeyLocked ||
                            reply.code == kLockUndecided || reply.code == kResultWithheld ||
                            reply.code == kQuotaExceeded || reply.code == kMoved;
    if (outcome > static_cast<uint8_t>(ForwardOutcome::rejected) || !known_code) return false;
    reply.outcome = static_cast<ForwardOutcome>(outcome);
    if (reader.ok()) out->push_back(reply);
  }
  return reader.done();
}

}  // namespace grey::kv
