// Messages about frozen views (docs/formats/service-messages.md, 40 to 42).
#ifndef GREY_SERVICE_KV_VIEW_MESSAGE_H_
#define GREY_SERVICE_KV_VIEW_MESSAGE_H_

#include <cstdint>
#include <string>
#include <vector>

#include "backup/inspection.h"
#include "backup/view_page.h"
#include "shard/fence.h"
#include "shard/txn_id.h"

namespace grey::kv {

struct ViewPageRequest {
  uint64_t id = 0;
  FenceId fence{};
  uint32_t group = 0;
  std::string after;  // engine key
  // From feature level 3; see open_txns.h.
  bool lists_txns = false;
  std::vector<Resolution> committed = {};
  PageForm form = PageForm::backup;
  SlotRange slots = kAllSlots;  // of the keys that are wanted; others only after a split
};
std::string encode_view_page_request(const ViewPageRequest& request);
bool decode_view_page_request(ByteView message, ViewPageRequest* out);

std::string encode_view_page_reply(uint64_t id, const ViewPage& page);
bool decode_view_page_reply(ByteView message, ViewPage* out);

std::string encode_view_digest_request(const InspectionRequest& request);
bool decode_view_digest_request(ByteView message, InspectionRequest* out);

std::string encode_view_digest_reply(uint64_t id, const Inspection& inspection);
bool decode_view_digest_reply(ByteView message, Inspection* out);

std::string encode_view_lease(const FenceId& fence, uint64_t duration_ns);
bool decode_view_lease(ByteView message, FenceId* fence, uint64_t* duration_ns);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_VIEW_MESSAGE_H_
