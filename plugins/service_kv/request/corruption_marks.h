// The groups whose replica on this node is known to be corrupt. Each mark is also an empty file,
// so that a restart does not make a corrupt replica look healthy.
#ifndef GREY_SERVICE_KV_CORRUPTION_MARKS_H_
#define GREY_SERVICE_KV_CORRUPTION_MARKS_H_

#include <memory>
#include <mutex>
#include <set>

#include "grey/glue/plugin.h"

namespace grey::kv {

// Thread-safe.
class CorruptionMarks {
 public:
  // Loads the marks of earlier runs. Blocks.
  explicit CorruptionMarks(Host* host);

  // Both log the change and do nothing if there is none.
  void add(uint32_t group, Status fault);
  void remove(uint32_t group, const char* reason);

  bool contains(uint32_t group) const;
  std::set<uint32_t> groups() const;

 private:
  // Shared with the workers that write the files.
  struct State {
    std::mutex file_mutex;  // taken before `mutex`
    std::mutex mutex;
    std::set<uint32_t> groups;
  };

  bool change(uint32_t group, bool marked);

  Host* host_;
  std::shared_ptr<State> state_ = std::make_shared<State>();
  Ref<Instrument> current_;
  Ref<Instrument> total_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_CORRUPTION_MARKS_H_
