// Tells errors of the stored data from other engine errors, such as a full queue or disk.
#ifndef GREY_SERVICE_KV_DATA_FAULT_H_
#define GREY_SERVICE_KV_DATA_FAULT_H_

#include "grey/status.h"

namespace grey::kv {

// Whether a failed engine call means that the replica's data cannot be read.
constexpr bool is_data_fault(Status status) {
  return status.code == StatusCode::corruption || status.code == StatusCode::io_error;
}

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_DATA_FAULT_H_
