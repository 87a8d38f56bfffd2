// Lets a storage engine slow down splits and moves while its compactions are behind.
#ifndef GREY_STORAGE_BACKLOG_H_
#define GREY_STORAGE_BACKLOG_H_

#include <cstdint>

#include "grey/object.h"

namespace grey {

// An optional interface of Storage: the service queries that object for it. It is called from
// several threads at once, between the plugin's start() and stop(), and must not block.
class StorageBacklog : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.storage_backlog/1";

  // 1 if so much background work is pending that the engine may soon stall writes. Splits and moves
  // then copy at a low rate. They never stop, so the engine must still accept their data.
  virtual uint32_t is_behind() noexcept = 0;

 protected:
  ~StorageBacklog() = default;
};

}  // namespace grey

#endif  // GREY_STORAGE_BACKLOG_H_
