// The released encoding of each sample in service_golden_test.cc. Add entries, but never change
// one: other nodes and existing data directories have these bytes.
#ifndef GREY_SERVICE_KV_TESTING_GOLDEN_BYTES_H_
#define GREY_SERVICE_KV_TESTING_GOLDEN_BYTES_H_

#include <span>

namespace grey::kv::golden {

struct GoldenBytes {
  const char* name;
  const char* hex;
};

std::span<const GoldenBytes> golden_bytes();

}  // namespace grey::kv::golden

#endif  // GREY_SERVICE_KV_TESTING_GOLDEN_BYTES_H_
