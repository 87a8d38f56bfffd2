// Sends a parent's records to its two children, in rounds of pages. The children store their own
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
#include "split/load_window.h"
#include "split/parent_pages.h"

namespace grey::kv {

// On the parent's loop. The caller keeps it alive until each step has ended.
class ChildLoader {
 public:
  // The parent's state as its engine has it, or null if its replica can no longer be read.
  using ParentState = std::function<const Handover*()>;

  // Bytes of the parent, by stage.
  struct Advance {
    uint64_t copied = 0;
    uint64_t replayed = 0;
  };

  // With `attempt` 0, it only asks the children for their state.
  ChildLoader(Router* router, uint32_t parent, uint32_t children, uint64_t attempt,
              ParentState state)
      : router_(router),
        parent_(parent),
        children_(children),
        attempt_(attempt),
        state_(std::move(state)) {}

  // One round, of at least a page. The result is empty, or says why the round has failed.
  Async<std::string> step(uint64_t max_bytes);
  // What was sent since the last call, if the slower child has moved since then.
  std::optional<Advance> take_advance();

  uint64_t attempt() const { return attempt_; }
  bool knows_children() const { return intakes_[0] && intakes_[1]; }
  // Both children have had a leader, even if it has refused the loads.
  bool has_had_response() const { return responded_[0] && responded_[1]; }
  bool is_complete() const;
  // A child was completed by another attempt, or has started a later one.
  bool has_foreign_child() const;
  bool is_replaying() const;
  // The last step has brought both children to the end of the journal.
  bool is_current() const { return is_current_; }
  uint64_t loaded_bytes() const;
  const LoadWindow& window() const { return window_; }
  uint64_t timeout_ns() const;

 private:
  struct Round;

  SplitCommand load_for(uint32_t child) const;
  bool is_urgent() const;  // see LoadWindow
  // Of the child that is behind. Both must be known.
  std::string lowest_cursor() const;
  Async<> send_pages(Round* round, std::string limit, uint64_t max_bytes);
  // `sealed` is null except for the last page.
  void send_page(Round* round, const ParentPage& page, const Handover* sealed);
  Async<> send(Round* round, uint32_t child, Buffer load);

  Router* const router_;
  const uint32_t parent_;
  const uint32_t children_;
  const uint64_t attempt_;
  const ParentState state_;
  std::array<std::optional<Intake>, 2> intakes_;  // nothing: the child must be asked
  std::array<bool, 2> responded_{};
  bool is_current_ = false;
  LoadWindow window_;
  Advance sent_;
  std::string reached_;  // the lowest cursor at the last take_advance()
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_SPLIT_CHILD_LOADER_H_
