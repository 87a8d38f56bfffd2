// Random access to the input of offline work. Optional: a host that has OfflineHost (offline.h)
// also returns this interface from Host::query() if the input is a file, and not a pipe.
#ifndef GREY_OFFLINE_INPUT_H_
#define GREY_OFFLINE_INPUT_H_

#include <cstdint>

#include "grey/object.h"
#include "grey/status.h"

namespace grey {

class OfflineInput : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.host.offline_input/1";

  // Reads exactly `size` bytes, or fails. Offset 0 is the first byte that OfflineHost::read_input()
  // returns, whose position this call does not change. Blocking; any thread.
  virtual Status read_at(uint64_t offset, uint8_t* into, uint64_t size) noexcept = 0;

 protected:
  ~OfflineInput() = default;
};

}  // namespace grey

#endif  // GREY_OFFLINE_INPUT_H_
