// The groups whose replica on this node is known to be corrupt or to differ. Each mark is also an
// empty file, so that a restart does not make such a replica look healthy.
#ifndef GREY_SERVICE_KV_CORRUPTION_MARKS_H_
#define GREY_SERVICE_KV_CORRUPTION_MARKS_H_

#include <memory>
#include <mutex>
#include <set>
#include <utility>

#include "grey/glue/plugin.h"

namespace grey::kv {

enum class ReplicaMark : uint8_t {
  corrupt,
  differs,    // from other replicas
  outvoted,   // those replicas are a majority
  replacing,  // verify has saved a copy and begun the rebuild
};

// Thread-safe.
class CorruptionMarks {
 public:
  // Loads the marks of earlier runs. Blocks.
  explicit CorruptionMarks(Host* host);

  // For ReplicaMark::corrupt. Both log the change and do nothing if there is none.
  void add(uint32_t group, Status fault);
  void remove(uint32_t group, const char* reason);
  // For the other marks. Returns whether anything changed.
  bool set(uint32_t group, ReplicaMark mark, bool marked);

  bool contains(uint32_t group, ReplicaMark mark = ReplicaMark::corrupt) const;
  std::set<uint32_t> groups(ReplicaMark mark = ReplicaMark::corrupt) const;

 private:
  // Shared with the workers that write the files.
  struct State {
    std::mutex file_mutex;  // taken before `mutex`
    std::mutex mutex;
    std::set<std::pair<uint32_t, ReplicaMark>> marks;
  };

  Host* host_;
  std::shared_ptr<State> state_ = std::make_shared<State>();
  Ref<Instrument> current_;
  Ref<Instrument> total_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_CORRUPTION_MARKS_H_
