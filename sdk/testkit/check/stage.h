// A plugin on simulated machines: all that happens there comes from one seed.
#ifndef GREY_TESTKIT_CHECK_STAGE_H_
#define GREY_TESTKIT_CHECK_STAGE_H_

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "engine.h"
#include "grey/glue/plugin.h"
#include "grey/testkit/sim_network.h"
#include "grey/testkit/sim_node.h"
#include "grey/testkit/sim_process.h"

namespace grey::testkit {

// In a process that may end, as Engine. Machines have numbers from 1 and addresses from 10.0.0.1;
// their processes have two loops each.
class Stage {
 public:
  // `prepare` is called for every process before its plugin is made; it may be empty.
  Stage(const Job& job, uint32_t machines, std::function<void(SimProcess*)> prepare = {});
  // Stops the plugins that still run.
  ~Stage();

  Notes& notes() { return *job_.notes; }
  SimNetwork& network() { return network_; }
  SimRandom& random() { return random_; }
  SimNode& machine(uint32_t number) { return *machines_[number - 1].node; }
  SimLoop* loop(uint32_t number, uint32_t index = 0) {
    return machine(number).process()->loop(index);
  }
  // What is there without the plugin.
  Host* host(uint32_t number) { return machines_[number - 1].host; }
  bool runs(uint32_t number) { return machines_[number - 1].plugin ? true : false; }

  void start(uint32_t number);
  // Where start() may fail with an error message. Returns false then, and the process has ended.
  bool try_start(uint32_t number);
  // `stopped` runs between the completion of stop() and the destruction of the plugin.
  void stop(uint32_t number, const std::function<void()>& stopped = {});
  // The process ends as by kill -9, or its machine loses power.
  void crash(uint32_t number, bool power_loss);

  template <typename Interface>
  Ref<Interface> get(uint32_t number) {
    Ref<Interface> found = query_interface<Interface>(machines_[number - 1].plugin.get());
    if (!found) {
      notes().wrong(std::string("the plugin's query() does not return ") + Interface::kInterfaceId +
                    ": expose() it in the constructor");
    }
    return found;
  }

  // Runs `action` in a turn of this loop, and returns behind the turn.
  void on_loop(uint32_t number, const std::function<void()>& action, uint32_t index = 0);
  // Simulated time.
  bool run_until(const std::function<bool()>& done, uint64_t seconds);
  void run_ms(uint64_t ms) { world_.run_until(world_.now_ns() + ms * kMillisecondNs); }
  uint64_t now_ms() const { return world_.now_ns() / kMillisecondNs; }

 private:
  struct Machine {
    std::unique_ptr<SimNode> node;
    Host* host = nullptr;
    Ref<Plugin> plugin;
  };
  bool boot(uint32_t number, bool may_fail);
  void end_stage_of_life(uint32_t number, const char* what,
                         void (Plugin::*call)(Completion*) noexcept);

  const Job job_;
  const std::function<void(SimProcess*)> prepare_;
  SimWorld world_;
  SimNetwork network_;
  SimRandom random_;
  std::vector<Machine> machines_;
};

}  // namespace grey::testkit

#endif  // GREY_TESTKIT_CHECK_STAGE_H_
