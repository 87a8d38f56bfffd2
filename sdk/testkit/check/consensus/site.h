// Where a replica runs: one loop of one simulated process.
#ifndef GREY_TESTKIT_CHECK_CONSENSUS_SITE_H_
#define GREY_TESTKIT_CHECK_CONSENSUS_SITE_H_

#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "rules.h"

namespace grey::testkit::consensus {

class Site {
 public:
  // In the process that runs on `node` now.
  Site(Stage* stage, uint32_t node, uint32_t loop_index)
      : stage_(stage),
        process_(stage->machine(node).process()),
        loop_(process_->loop(loop_index)) {}

  Stage& stage() const { return *stage_; }
  uint32_t node() const { return process_->node()->number(); }
  const std::string& name() const { return process_->node()->name(); }
  uint32_t loop_index() const { return loop_->index(); }
  bool on_loop() const { return loop_->is_current(); }
  // False already for the rest of the loop iteration in which the power fails. What the plugin
  // does from then on has no effect and is not checked.
  bool alive() const { return process_->alive() && !process_->doomed(); }

  // Both run `action` on the loop, unless the process ends first.
  void post(std::function<void()> action) const {
    loop_->enqueue([site = *this, action = std::move(action)] {
      if (site.alive()) action();
    });
  }
  void after_ms(uint64_t delay_ms, std::function<void()> action) const {
    process_->world()->after(delay_ms * kMillisecondNs, process_,
                             [site = *this, action = std::move(action)] { site.post(action); });
  }

  [[noreturn]] void violated(const Rule& rule, const std::string& evidence) const {
    consensus::violated(*stage_, rule, concat("on ", name(), ", ", evidence));
  }
  void expect_on_loop(std::string_view what) const {
    if (on_loop()) return;
    violated(kThreading,
             concat(what, " ran outside loop ", loop_index(), ", which owns the group"));
  }

  // Runs `function`, which calls the plugin's `method`.
  void call(const char* method, const std::function<void()>& function) const {
    *current_method_ = method;
    function();
    *current_method_ = nullptr;
  }
  // As expect_on_loop(), and the plugin must not be inside a call().
  void expect_callback(std::string_view what) const {
    expect_on_loop(what);
    if (*current_method_) violated(kThreading, concat(what, " ran inside ", *current_method_));
  }

 private:
  Stage* stage_;
  SimProcess* process_;
  SimLoop* loop_;
  std::shared_ptr<const char*> current_method_ = std::make_shared<const char*>();  // of all copies
};

}  // namespace grey::testkit::consensus

#endif  // GREY_TESTKIT_CHECK_CONSENSUS_SITE_H_
