#include "layout/access_file.h"

#include <vector>

#include "grey/glue/crc32c.h"
#include "grey/glue/wire.h"
#include "layout/small_file.h"

namespace grey::kv {

Status load_access_file(Files* files, AccessRules* out) {
  std::vector<uint8_t> bytes;
  const Status status = load_small_file(files, kAccessFilePath, &bytes);
  if (!status.ok()) return status;
  WireReader reader({bytes.data(), bytes.size()});
  const auto checksum = reader.number<uint32_t>();
  const ByteView rules = reader.rest();
  if (!reader.ok() || checksum != crc32c(rules)) {
    return make_status(StatusCode::corruption, "checksum mismatch");
  }
  return decode_access_rules(rules, out);
}

Status save_access_file(Files* files, const std::string& encoded_rules) {
  std::vector<uint8_t> bytes;
  WireWriter writer(&bytes);
  writer.number(crc32c(view_of(encoded_rules)));
  writer.raw(view_of(encoded_rules));
  return save_small_file(files, kAccessFilePath, bytes);
}

}  // namespace grey::kv
