#include "backup/view_message.h"

#include <algorithm>

#include "layout/message_head.h"
#include "shard/txn_steps.h"

namespace grey::kv {
namespace {

void read_fence(WireReader* reader, FenceId* out) {
  const ByteView bytes = reader->raw(out->size());
  if (reader->ok()) std::copy_n(bytes.data, bytes.size, out->begin());
}

std::string encode_request(MessageType type, const ViewPageRequest& request) {
  std::string out;
  auto writer = write_message(type, &out);
  writer.number(request.id);
  writer.raw(bytes_of(request.fence));
  writer.number(request.group);
  writer.text(request.after);
  const bool has_slots = request.slots != kAllSlots;
  const bool has_form = request.form != PageForm::backup || has_slots;
  if (!request.lists_txns && request.committed.empty() && !has_form) return out;
  writer.number(static_cast<uint8_t>(request.lists_txns));
  write_resolutions(request.committed, &writer);
  if (has_form) writer.number(static_cast<uint8_t>(request.form));
  if (has_slots) {
    writer.number(request.slots.begin);
    writer.number(request.slots.end);
  }
  return out;
}

bool decode_request(MessageType type, ByteView message, ViewPageRequest* out) {
  WireReader reader = read_message(type, message);
  out->id = reader.number<uint64_t>();
  read_fence(&reader, &out->fence);
  out->group = reader.number<uint32_t>();
  out->after = std::string(reader.text());
  if (reader.remaining() != 0) {
    out->lists_txns = reader.number<uint8_t>() != 0;
    out->committed = read_resolutions(&reader);
  }
  if (reader.remaining() != 0) {
    out->form = static_cast<PageForm>(reader.number<uint8_t>());
    if (out->form > PageForm::increment) return false;
    if (out->form == PageForm::backup || reader.remaining() != 0) {
      out->slots = {reader.number<uint32_t>(), reader.number<uint32_t>()};
      if (out->slots == kAllSlots) return false;
    }
  }
  return reader.done();
}

}  // namespace

std::string encode_view_page_request(const ViewPageRequest& request) {
  return encode_request(MessageType::view_page_request, request);
}

bool decode_view_page_request(ByteView message, ViewPageRequest* out) {
  return decode_request(MessageType::view_page_request, message, out);
}

// The step travels in `after`, which earlier releases leave empty and ignore.
std::string encode_view_digest_request(const InspectionRequest& request) {
  const std::string step(1, static_cast<char>(request.step));
  return encode_request(MessageType::view_digest_request,
                        {request.id, request.fence, request.group, step});
}

bool decode_view_digest_request(ByteView message, InspectionRequest* out) {
  ViewPageRequest request;
  if (!decode_request(MessageType::view_digest_request, message, &request)) return false;
  const auto step = static_cast<InspectionStep>(request.after.empty() ? 0 : request.after[0]);
  *out = {request.id, request.fence, request.group, step};
  return step <= InspectionStep::outvote;
}

std::string encode_view_digest_reply(uint64_t id, const Inspection& inspection) {
  std::string out;
  auto writer = write_message(MessageType::view_digest_reply, &out);
  writer.number(id);
  writer.number(static_cast<uint8_t>(inspection.digest.status));
  writer.number(inspection.digest.items);
  writer.number(inspection.digest.bytes);
  writer.number(inspection.digest.checksum);
  if (!inspection.detailed) return out;
  writer.number(static_cast<uint8_t>(inspection.confirmed));
  writer.number(static_cast<uint8_t>(inspection.corrupt));
  writer.number(inspection.applied_revision);
  writer.number(inspection.configuration_index);
  writer.number(static_cast<uint8_t>(inspection.voters.size()));
  for (const uint32_t node : inspection.voters) writer.number(node);
  return out;
}

bool decode_view_digest_reply(ByteView message, Inspection* out) {
  WireReader reader = read_message(MessageType::view_digest_reply, message);
  reader.raw(sizeof(uint64_t));  // the call id
  *out = {};
  out->digest.status = static_cast<ViewPageStatus>(reader.number<uint8_t>());
  out->digest.items = reader.number<uint64_t>();
  out->digest.bytes = reader.number<uint64_t>();
  out->digest.checksum = reader.number<uint32_t>();
  out->detailed = reader.remaining() != 0;
  if (out->detailed) {
    out->confirmed = reader.number<uint8_t>() != 0;
    out->corrupt = reader.number<uint8_t>() != 0;
    out->applied_revision = reader.number<uint64_t>();
    out->configuration_index = reader.number<uint64_t>();
    out->voters.resize(reader.number<uint8_t>());
    for (uint32_t& node : out->voters) node = reader.number<uint32_t>();
  }
  return reader.done() && out->digest.status <= ViewPageStatus::failed;
}

std::string encode_view_page_reply(uint64_t id, const ViewPage& page) {
  std::string out;
  out.reserve(page.part.size() + page.last.size() + 64);
  auto writer = write_message(MessageType::view_page_reply, &out);
  writer.number(id);
  writer.number(static_cast<uint8_t>(page.status));
  writer.number(static_cast<uint8_t>(page.more));
  writer.text(page.last);
  writer.text(page.part);
  return out;
}

bool decode_view_page_reply(ByteView message, ViewPage* out) {
  WireReader reader = read_message(MessageType::view_page_reply, message);
  reader.raw(sizeof(uint64_t));  // the call id
  const auto status = reader.number<uint8_t>();
  const auto more = reader.number<uint8_t>();
  out->last = std::string(reader.text());
  out->part = std::string(reader.text());
  if (!reader.done() || more > 1 || status > static_cast<uint8_t>(ViewPageStatus::failed)) {
    return false;
  }
  out->status = static_cast<ViewPageStatus>(status);
  out->more = more != 0;
  return !out->more || !out->last.empty();  // else it would never end
}

std::string encode_view_lease(const FenceId& fence, uint64_t duration_ns) {
  std::string out;
  auto writer = write_message(MessageType::view_lease, &out);
  writer.raw(bytes_of(fence));
  writer.number(duration_ns);
  return out;
}

bool decode_view_lease(ByteView message, FenceId* fence, uint64_t* duration_ns) {
  WireReader reader = read_message(MessageType::view_lease, message);
  read_fence(&reader, fence);
  *duration_ns = reader.number<uint64_t>();
  return reader.done();
}

}  // namespace grey::kv
