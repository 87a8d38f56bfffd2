#include "shard/fence.h"

#include <algorithm>
#include <cstring>

#include "grey/glue/wire.h"
#include "shard/command_type.h"

namespace grey::kv {
namespace {

constexpr uint8_t kFenceVersion = 2;  // written only with a journal mark

}  // namespace

FenceId new_fence_id(Random* random) {
  FenceId id;
  const uint64_t halves[] = {random->next(), random->next()};
  std::memcpy(id.data(), halves, sizeof(halves));
  return id;
}

Buffer encode_fence(const Fence& fence) {
  std::string bytes;
  WireWriter writer(&bytes);
  writer.number(static_cast<uint8_t>(CommandType::fence));
  writer.number(fence.mark ? kFenceVersion : uint8_t{1});
  writer.number(static_cast<uint8_t>(fence.holds));
  writer.raw({fence.id.data(), fence.id.size()});
  if (fence.mark) write_journal_mark(*fence.mark, &writer);
  return Buffer::copy_of(bytes);
}

bool is_fence(ByteView command) {
  return has_type(command, CommandType::fence);
}

Status decode_fence(ByteView bytes, Fence* out) {
  WireReader reader(bytes);
  reader.number<uint8_t>();
  const auto version = reader.number<uint8_t>();
  if (version == 0 || version > kFenceVersion) {
    return make_status(StatusCode::incompatible,
                       "the log contains a fence entry from a newer version; upgrade this node");
  }
  const uint8_t holds = reader.number<uint8_t>();
  const ByteView id = reader.raw(out->id.size());
  out->mark.reset();
  if (version == kFenceVersion) out->mark = read_journal_mark(&reader);
  if (!reader.done() || holds > 1)
    return make_status(StatusCode::corruption, "malformed fence entry");
  out->holds = holds != 0;
  std::copy_n(id.data, id.size, out->id.begin());
  return ok_status();
}

}  // namespace grey::kv
