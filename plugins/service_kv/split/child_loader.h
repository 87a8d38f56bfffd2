// Sends a parent's records to its two children, one page at a time. The children store their own
// cursors, so another leader continues where this one has stopped.
#ifndef GREY_SERVICE_KV_SPLIT_CHILD_LOADER_H_
#define GREY_SERVICE_KV_SPLIT_CHILD_LOADER_H_

#include <array>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "request/router.h"
#include "shard/split_command.h"

namespace grey::kv {

// On the parent's loop. The caller keeps it alive until each step has ended.
class ChildLoader {
 public:
  // The parent's state as its engine has it, or null if its replica can no longer be read.
  using ParentState = std::function<const Handover*()>;

  // With `attempt` 0, it only asks the children for their state.
  ChildLoader(Router* router, uint32_t parent, uint32_t children, uint64_t attempt,
              ParentState state)
      : router_(router),
        parent_(parent),
        children_(children),
        attempt_(attempt),
        state_(std::move(state)) {}

  // The result is empty, or says why the step has made no progress.
  Async<std::string> step();

  uint64_t attempt() const { return attempt_; }
  bool knows_children() const { return intakes_[0] && intakes_[1]; }
  bool is_complete() const;
  // A child was completed by another attempt, or has started a later one.
  bool has_foreign_child() const;
  bool is_replaying() const;
  // The last step has brought both children to the end of the journal.
  bool is_current() const { return is_current_; }
  uint64_t loaded_bytes() const;
  uint64_t last_page_bytes() const { return last_page_bytes_; }

 private:
  SplitCommand load_for(uint32_t child) const;
  Async<std::string> send_page(std::string from, std::string limit, bool was_sealed);
  // Sets `obstacle` if it fails.
  Async<> send(uint32_t child, SplitCommand load, std::string* obstacle);

  Router* const router_;
  const uint32_t parent_;
  const uint32_t children_;
  const uint64_t attempt_;
  const ParentState state_;
  std::array<std::optional<Intake>, 2> intakes_;  // nothing: the child must be asked
  bool is_current_ = false;
  uint64_t last_page_bytes_ = 0;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_SPLIT_CHILD_LOADER_H_
