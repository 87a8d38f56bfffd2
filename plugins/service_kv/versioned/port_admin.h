// Adds ports to the actions that create, list and delete keyspaces. The node that receives a change
// writes it to the control state, and responds when the members have followed it.
#ifndef GREY_SERVICE_KV_VERSIONED_PORT_ADMIN_H_
#define GREY_SERVICE_KV_VERSIONED_PORT_ADMIN_H_

#include <memory>
#include <optional>

#include "cluster/admin_operations.h"
#include "cluster/gatherer.h"
#include "control/control.h"
#include "versioned/listener_survey.h"
#include "versioned/port_board.h"

namespace grey::kv {

// On loop 0.
class PortAdmin final : public JobComponent {
 public:
  PortAdmin(Loop* loop, Control* control, Gatherer* gatherer, PortBoard* board);

  // After add_keyspace_actions().
  void extend_actions(AdminTable* actions);

  void set_topology(const std::shared_ptr<const Topology>& topology) override;
  void set_expelled(const std::string& /*why*/) override { topology_ = nullptr; }

 private:
  struct Action;
  struct Survey;

  Async<Document> list(Action action);
  Async<Document> create(Action action);
  Async<Document> erase(Action action);
  Async<Document> preview(Action action);

  Async<std::optional<Document>> check_port(Action* action);
  Async<Document> assign_port(const Action& action, boost::json::object result);
  Async<Document> await_members(const Action& action, boost::json::object result);
  // Null if the node has stopped serving.
  Async<std::unique_ptr<Survey>> survey_members();
  // Adds the fields `port` and `listeners`.
  void describe(const Survey* survey, boost::json::object* keyspace) const;
  bool is_serving() const { return !scope_.stopping() && topology_; }

  Control* const control_;
  Gatherer* const gatherer_;
  PortBoard* const board_;
  std::shared_ptr<const Topology> topology_;
  KeyspacePorts ports_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_VERSIONED_PORT_ADMIN_H_
