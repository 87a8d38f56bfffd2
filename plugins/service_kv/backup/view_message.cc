#include "backup/view_message.h"

#include "layout/field_codec.h"
#include "shard/txn_steps.h"

namespace grey::kv {
namespace {

constexpr auto kViewRequestFields = [](auto& codec, MessageType type,
                                       Is<ViewPageRequest> auto& request) {
  codec.header(type);
  codec(request.id, request.fence, request.group, request.after);
  const bool has_slots = request.slots != kAllSlots;
  const bool has_form = request.form != PageForm::backup || has_slots;
  if (!codec.continues(request.lists_txns || !request.committed.empty() || has_form)) return;
  codec(request.lists_txns);
  codec.custom(request.committed, write_resolutions<std::string>, read_resolutions);
  if (!codec.continues(has_form)) return;
  codec.enumerator(request.form, PageForm::increment);
  if (request.form != PageForm::backup && !codec.continues(has_slots)) return;
  codec(request.slots.begin, request.slots.end);
  codec.require(request.slots != kAllSlots);
};

constexpr auto kDigestReplyFields = [](auto& codec, uint64_t id, Is<Inspection> auto& inspection) {
  codec.header(MessageType::view_digest_reply);
  codec(id);
  codec.enumerator(inspection.digest.status, ViewPageStatus::failed);
  codec(inspection.digest.items, inspection.digest.bytes, inspection.digest.checksum);
  if (!codec.continues(inspection.detailed)) return;
  codec.derive(inspection.detailed, true);
  codec(inspection.confirmed, inspection.corrupt, inspection.applied_revision,
        inspection.configuration_index);
  codec.template list<uint8_t>(inspection.voters);
};

constexpr auto kPageReplyFields = [](auto& codec, uint64_t id, Is<ViewPage> auto& page) {
  codec.header(MessageType::view_page_reply);
  codec(id);
  codec.enumerator(page.status, ViewPageStatus::failed);
  codec.require(codec.flags(page.more) <= 1);
  codec(page.last, page.part);
  codec.require(!page.more || !page.last.empty());  // otherwise the reading would never end
};

constexpr auto kViewLeaseFields = [](auto& codec, Is<FenceId> auto& fence, auto& duration_ns) {
  codec.header(MessageType::view_lease);
  codec(fence, duration_ns);
};

}  // namespace

std::string encode_view_page_request(const ViewPageRequest& request) {
  return encode_fields(kViewRequestFields, MessageType::view_page_request, request);
}

bool decode_view_page_request(ByteView message, ViewPageRequest* out) {
  const MessageType type = MessageType::view_page_request;
  return decode_fields(message, kViewRequestFields, &type, out);
}

// The step travels in `after`, which earlier releases leave empty and ignore.
std::string encode_view_digest_request(const InspectionRequest& request) {
  const std::string step(1, static_cast<char>(request.step));
  return encode_fields(kViewRequestFields, MessageType::view_digest_request,
                       ViewPageRequest{request.id, request.fence, request.group, step});
}

bool decode_view_digest_request(ByteView message, InspectionRequest* out) {
  const MessageType type = MessageType::view_digest_request;
  ViewPageRequest request;
  if (!decode_fields(message, kViewRequestFields, &type, &request)) return false;
  const auto step = static_cast<InspectionStep>(request.after.empty() ? 0 : request.after[0]);
  *out = {request.id, request.fence, request.group, step};
  return step <= InspectionStep::outvote;
}

std::string encode_view_digest_reply(uint64_t id, const Inspection& inspection) {
  return encode_fields(kDigestReplyFields, id, inspection);
}

bool decode_view_digest_reply(ByteView message, Inspection* out) {
  *out = {};
  const uint64_t ignored_id = 0;
  return decode_fields(message, kDigestReplyFields, &ignored_id, out);
}

std::string encode_view_page_reply(uint64_t id, const ViewPage& page) {
  std::string out;
  out.reserve(page.part.size() + page.last.size() + 64);
  FieldEncoder encoder(&out);
  kPageReplyFields(encoder, id, page);
  return out;
}

bool decode_view_page_reply(ByteView message, ViewPage* out) {
  const uint64_t ignored_id = 0;
  return decode_fields(message, kPageReplyFields, &ignored_id, out);
}

std::string encode_view_lease(const FenceId& fence, uint64_t duration_ns) {
  return encode_fields(kViewLeaseFields, fence, duration_ns);
}

bool decode_view_lease(ByteView message, FenceId* fence, uint64_t* duration_ns) {
  return decode_fields(message, kViewLeaseFields, fence, duration_ns);
}

}  // namespace grey::kv
