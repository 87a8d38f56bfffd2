#include "log/log_format.h"

#include <vector>

#include "grey/glue/crc32c.h"
#include "log/byte_io.h"
#include "log/manifest.h"

namespace grey::raft {
namespace {

constexpr uint32_t kFormatMagic = 0x464C5247;  // "GRLF"
constexpr uint32_t kFormatVersion = 1;

Result<uint32_t> decode_format(ByteView bytes) {
  WireReader reader(bytes);
  const auto magic = reader.number<uint32_t>();
  const auto version = reader.number<uint32_t>();
  const auto lanes = reader.number<uint32_t>();
  const auto crc = reader.number<uint32_t>();
  if (version > kFormatVersion && magic == kFormatMagic) {
    return make_status(StatusCode::incompatible, "the log was written by a newer version");
  }
  const bool good = reader.ok() && magic == kFormatMagic && crc == crc32c({bytes.data, 12}) &&
                    lanes >= 1 && lanes <= kMaxLanes;
  if (!good) return make_status(StatusCode::corruption, "raft/FORMAT is corrupt");
  return lanes;
}

}  // namespace

std::string lane_folder(uint32_t lane) {
  return std::string(kLogFolder) + "/lane-" + std::to_string(lane);
}

Result<uint32_t> read_log_format(Files* files, bool* whole) {
  *whole = false;
  Result<std::vector<uint8_t>> bytes = read_whole_file(files, kLogFormatPath, 64 << 10);
  if (!bytes.ok()) return bytes.status();
  const Copies copies = copies_in({bytes.value().data(), bytes.value().size()});
  Result<uint32_t> first = decode_format(copies.first);
  Result<uint32_t> second = decode_format(copies.second);
  *whole = first.ok() && second.ok();
  return first.ok() || !second.ok() ? first : second;
}

Result<uint32_t> load_log_format(Files* files) {
  bool whole = false;
  const Result<uint32_t> lanes = read_log_format(files, &whole);
  if (whole || !lanes.ok()) return lanes;
  if (const Status status = store_log_format(files, lanes.value()); !status.ok()) return status;
  return lanes;
}

Status store_log_format(Files* files, uint32_t lanes) {
  ByteWriter out;
  out.put(kFormatMagic);
  out.put(kFormatVersion);
  out.put(lanes);
  out.put(crc32c(out.view()));
  return replace_file(files, kLogFolder, kLogFormatPath, out.view());
}

}  // namespace grey::raft
