#include "http/decompressor.h"

#define ZLIB_CONST
#include <zlib.h>
#include <algorithm>

namespace grey::etcd {

namespace {

constexpr uint64_t kOrdinaryRatio = 8;
constexpr uint64_t kExcessBytesPerPeriod = 32 << 20;
constexpr uint64_t kPeriodNs = 1'000'000'000;

// Returns whether the input is complete and valid. It stops once `out` exceeds the limit.
bool inflate_gzip(std::string_view input, uint64_t limit_bytes, std::string* out) {
  constexpr int kGzipFormat = 16 + MAX_WBITS;
  constexpr uint64_t kLargestStepBytes = 64 << 10;
  z_stream stream{};
  if (inflateInit2(&stream, kGzipFormat) != Z_OK) return false;
  stream.next_in = reinterpret_cast<const Bytef*>(input.data());
  stream.avail_in = static_cast<uInt>(input.size());
  int result = Z_OK;
  while (result == Z_OK && out->size() <= limit_bytes) {
    const size_t size = out->size();
    stream.avail_out = static_cast<uInt>(std::min(size + input.size() + 1, kLargestStepBytes));
    out->resize(size + stream.avail_out);
    stream.next_out = reinterpret_cast<Bytef*>(out->data() + size);
    result = inflate(&stream, Z_NO_FLUSH);
    out->resize(out->size() - stream.avail_out);
    // Another member follows.
    if (result == Z_STREAM_END && stream.avail_in != 0) result = inflateReset(&stream);
  }
  inflateEnd(&stream);
  return result == Z_STREAM_END;
}

}  // namespace

RpcStatus Decompressor::gunzip(std::string_view message, uint64_t limit_bytes, uint64_t now_ns,
                               std::string* out) {
  if (now_ns >= period_end_ns_) {
    period_end_ns_ = now_ns + kPeriodNs;
    excess_bytes_ = 0;
  }
  if (excess_bytes_ >= kExcessBytesPerPeriod) return too_many_requests();
  const bool is_valid = inflate_gzip(message, limit_bytes, out);
  excess_bytes_ += out->size() - std::min(out->size(), kOrdinaryRatio * message.size());
  if (out->size() > limit_bytes) return request_too_large();
  if (is_valid) return {};
  return {GrpcCode::internal, "grpc: failed to decompress the received message"};
}

}  // namespace grey::etcd
