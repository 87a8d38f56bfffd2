// Serves the actions that create, list and delete keyspaces with their ports. The node that
// receives a change writes the port to the control state, and responds when the members have
// followed it.
#ifndef GREY_SERVICE_KV_VERSIONED_PORT_ADMIN_H_
#define GREY_SERVICE_KV_VERSIONED_PORT_ADMIN_H_

#include <memory>
#include <optional>

#include "admin/data_arguments.h"
#include "admin/dispatcher.h"
#include "cluster/gatherer.h"
#include "control/control.h"
#include "versioned/keyspace_admin.h"
#include "versioned/listener_survey.h"
#include "versioned/port_board.h"

namespace grey::kv {

// On loop 0.
class PortAdmin final : public JobComponent {
 public:
  PortAdmin(Router* router, const HistoryLimit* history, Control* control, Gatherer* gatherer,
            PortBoard* board);

  void add_actions(ActionDispatcher* actions);

  void set_topology(const std::shared_ptr<const Topology>& topology) override;
  void set_expelled(const std::string& /*why*/) override { topology_ = nullptr; }

 private:
  struct Survey;

  Async<Document> list(const action::ListKeyspaces& arguments, const ActionCall& call);
  Async<HandlerResult> decide_creation(const action::CreateKeyspace& arguments,
                                       const ActionCall& call);
  Async<HandlerResult> decide_deletion(const action::DeleteKeyspace& arguments,
                                       const ActionCall& call);
  // Sets `state` as in a listing, or to "" if there is no such keyspace.
  Async<std::optional<Document>> read_state(const KeyspaceAction& keyspace, std::string* state);
  Async<std::optional<Document>> check_port(const KeyspaceAction& keyspace, uint16_t port);

  // Port 0 means none.
  Async<Document> create(const KeyspaceAction& keyspace, uint16_t port);
  Async<Document> erase(const KeyspaceAction& keyspace);
  Async<Document> assign_port(const KeyspaceAction& keyspace, uint16_t port,
                              boost::json::object result);
  Async<Document> await_members(const KeyspaceAction& keyspace, uint16_t port,
                                boost::json::object result);
  uint16_t port_of(const std::string& keyspace) const;
  // Null if the node has stopped serving.
  Async<std::unique_ptr<Survey>> survey_members();
  // Adds the fields `port` and `listeners`.
  void describe(const Survey* survey, boost::json::object* keyspace) const;
  bool is_serving() const { return !scope_.stopping() && topology_; }

  Router* const router_;
  const HistoryLimit* const history_;
  Control* const control_;
  Gatherer* const gatherer_;
  PortBoard* const board_;
  std::shared_ptr<const Topology> topology_;
  KeyspacePorts ports_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_VERSIONED_PORT_ADMIN_H_
