// Adds ports to the actions that create, list and delete keyspaces. The node that receives a change
// writes it to the control state, and responds when the members have followed it.
#ifndef GREY_SERVICE_KV_VERSIONED_PORT_ADMIN_H_
#define GREY_SERVICE_KV_VERSIONED_PORT_ADMIN_H_

#include <functional>
#include <memory>
#include <vector>

#include "cluster/admin_operations.h"
#include "cluster/gatherer.h"
#include "control/control.h"
#include "versioned/listener_survey.h"
#include "versioned/port_board.h"

namespace grey::kv {

// On loop 0.
class PortAdmin final : public Component, private Task {
 public:
  PortAdmin(Loop* loop, Control* control, Gatherer* gatherer, PortBoard* board);

  // After add_keyspace_actions().
  void extend_actions(AdminTable* actions);

  void set_topology(const std::shared_ptr<const Topology>& topology) override;
  void set_expelled(const std::string& /*why*/) override { topology_ = nullptr; }
  void stop(Stopped stopped) override;

 private:
  struct Action;
  using ActionPtr = std::shared_ptr<Action>;
  // Null if the node has stopped serving.
  using Surveyed = std::function<void(const ListenerSurvey*)>;

  void add_previews(AdminTable* actions);
  void list(const ActionPtr& action);
  void create(const ActionPtr& action);
  void check_port(const ActionPtr& action);
  void create_with_port(const ActionPtr& action);
  void assign_port(const ActionPtr& action);
  void erase(const ActionPtr& action);
  void release_port(const ActionPtr& action, const Document& deletion);
  void await_members(const ActionPtr& action);

  void survey(Surveyed done);
  // Adds the fields `port` and `listeners`.
  void describe(const ListenerSurvey* listeners, boost::json::object* keyspace) const;
  void run() noexcept override;  // asks the members again
  bool is_serving() const { return timer_ && topology_; }

  Loop* const loop_;
  Control* const control_;
  Gatherer* const gatherer_;
  PortBoard* const board_;
  std::shared_ptr<const Topology> topology_;
  KeyspacePorts ports_;
  std::vector<ActionPtr> awaiting_;
  Ref<Timer> timer_;  // null after stop()
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_VERSIONED_PORT_ADMIN_H_
