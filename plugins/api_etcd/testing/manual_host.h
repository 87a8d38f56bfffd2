// A host with one loop, whose clock moves only when the test says so. It has only what a Server and
// an Endpoint use, and its node has not joined a cluster.
#ifndef GREY_PLUGINS_API_ETCD_TESTING_MANUAL_HOST_H_
#define GREY_PLUGINS_API_ETCD_TESTING_MANUAL_HOST_H_

#include <cstdint>
#include <deque>
#include <functional>
#include <list>

#include "grey/host.h"
#include "grey/testkit/extensible.h"
#include "grey/testkit/fake_net.h"

namespace grey::etcd {

class ManualLoop final : public testkit::Extensible<Loop> {
 public:
  uint32_t index() noexcept override { return 0; }
  bool is_current() noexcept override { return true; }
  uint64_t now_ns() noexcept override { return now_ns_; }
  void post(Task* task) noexcept override { posted_.push_back(task); }
  void defer(TurnPhase phase, Task* task) noexcept override;
  Timer* make_timer(Task* task) noexcept override;

  // Runs one iteration, so much later. Returns whether any task ran.
  bool run_once(uint64_t after_ns = 1);

  // Runs inside the next defer(), which a session calls when it has something to send.
  std::function<void()> on_next_defer;

 private:
  class ManualTimer;

  uint64_t now_ns_ = 1'000'000'000;
  std::deque<Task*> posted_;
  std::deque<Task*> deferred_;
  std::list<ManualTimer*> armed_;
};

class ManualHost final : public testkit::Service<Host> {
 public:
  uint32_t loop_count() noexcept override { return 1; }
  Loop* loop(uint32_t /*index*/) noexcept override { return &manual_loop; }
  Object* interface_of(const char* /*interface_id*/) noexcept override { return &transport; }
  void identity(Identity* /*out*/) noexcept override {}

  Workers* workers() noexcept override { return nullptr; }
  Clock* clock() noexcept override { return nullptr; }
  Random* random() noexcept override { return nullptr; }
  Log* log() noexcept override { return nullptr; }
  ConfigView* config() noexcept override { return nullptr; }
  Files* files() noexcept override { return nullptr; }
  Net* net() noexcept override { return nullptr; }
  Peers* peers() noexcept override { return nullptr; }
  Meter* meter() noexcept override { return nullptr; }
  MetricsHub* metrics_hub() noexcept override { return nullptr; }
  Status join_cluster(const uint8_t*, uint32_t) noexcept override { return ok_status(); }
  Status raise_level(uint32_t /*level*/) noexcept override { return ok_status(); }
  const char* plugins_json() noexcept override { return ""; }
  void request_shutdown(const char* /*reason*/) noexcept override {}

  ManualLoop manual_loop;
  testkit::FakeTransport transport;
};

}  // namespace grey::etcd

#endif  // GREY_PLUGINS_API_ETCD_TESTING_MANUAL_HOST_H_
