// Turns a repeated listing into the changes since the previous one.
#ifndef GREY_CLI_COORDINATION_KEY_MIRROR_H_
#define GREY_CLI_COORDINATION_KEY_MIRROR_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "coordination/watch_line.h"

namespace greyctl {

// Remembers which keys the consumer of a watch has seen, without their values.
class KeyMirror {
 public:
  void begin_listing() { ++listing_; }

  // Records the line's events and removes those that tell the consumer nothing new.
  void filter(WatchLine& line);

  // Call when the listing is complete. Returns a delete, without a revision, for each known key
  // that it did not contain.
  WatchLine end_listing();

 private:
  struct Version {
    std::string revision;
    size_t value_hash = 0;  // A replaced cluster reuses revisions.
    uint64_t listing = 0;   // The last one during or after which the key existed.
  };

  bool record(const WatchEvent& event, bool is_listed);

  std::map<std::string, Version> keys_;
  uint64_t listing_ = 0;
};

}  // namespace greyctl

#endif  // GREY_CLI_COORDINATION_KEY_MIRROR_H_
