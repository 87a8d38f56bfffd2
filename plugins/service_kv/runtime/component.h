// The lifecycle of the service's parts. Everything here is on loop 0.
#ifndef GREY_SERVICE_KV_COMPONENT_H_
#define GREY_SERVICE_KV_COMPONENT_H_

#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "layout/topology.h"
#include "runtime/scope.h"

namespace grey::kv {

class PeerRpc;

class Component {
 public:
  using Stopped = std::function<void()>;

  virtual ~Component() = default;

  // Registers the handlers of its peer messages. Called once, after construction.
  virtual void listen(PeerRpc* /*rpc*/) {}
  // Called when the node has joined a cluster, and after each change of the control state.
  virtual void set_topology(const std::shared_ptr<const Topology>& /*topology*/) {}
  // The node was removed from the cluster. It keeps running, to report `why`.
  virtual void set_expelled(const std::string& /*why*/) {}
  // Responds to all waiting callers and starts nothing new. Calls `stopped` once, possibly before
  // it returns, when no worker or engine call refers to the component any more.
  virtual void stop(Stopped stopped) = 0;
};

// A component whose work consists of jobs.
class JobComponent : public Component {
 public:
  explicit JobComponent(Loop* loop) : scope_(loop) {}
  void stop(Stopped stopped) override { scope_.close(std::move(stopped)); }

 protected:
  Scope scope_;
};

// A component may use those added before it. They are stopped and destroyed in reverse order.
class Components {
 public:
  // `rpc` outlives the components.
  explicit Components(PeerRpc* rpc) : rpc_(rpc) {}
  Components(const Components&) = delete;
  Components& operator=(const Components&) = delete;
  ~Components();

  template <typename Part, typename... Arguments>
  Part* add(Arguments&&... arguments) {
    auto part = std::make_unique<Part>(std::forward<Arguments>(arguments)...);
    Part* added = part.get();
    parts_.push_back(std::move(part));
    parts_.back()->listen(rpc_);
    return added;
  }

  void set_topology(const std::shared_ptr<const Topology>& topology);
  void set_expelled(const std::string& why);
  // Calls `stopped` when all have stopped.
  void stop(const Component::Stopped& stopped);

 private:
  PeerRpc* const rpc_;
  std::vector<std::unique_ptr<Component>> parts_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_COMPONENT_H_
