// Runs the actions of action_table.h: routes a call to its executing node, waits for its feature
// level, asks its handler, and then previews or commits the handler's change.
#ifndef GREY_SERVICE_KV_ADMIN_DISPATCHER_H_
#define GREY_SERVICE_KV_ADMIN_DISPATCHER_H_

#include <functional>
#include <map>
#include <memory>
#include <typeindex>
#include <utility>

#include "admin/action_call.h"
#include "admin/planned_change.h"
#include "control/control.h"

namespace grey::kv {

// On loop 0.
class ActionDispatcher final : public JobComponent {
 public:
  ActionDispatcher(RouterShared* shared, Control* control);

  // Sets the handler on the executing node. It takes (const Arguments&, const ActionCall&), which
  // stay valid until the response, and returns a HandlerResult, one of its alternatives, or an
  // Async of these. `scope` owns the action's jobs.
  template <typename Arguments, typename Handler>
  void serve(Scope* scope, Handler handler) {
    Binding& binding = bindings_[typeid(Arguments)];
    binding.scope = scope;
    binding.decide = [handler = std::move(handler)](const ActionCall& call) {
      return as_result(handler(call.arguments_as<Arguments>(), call));
    };
  }

  // For an action that other nodes execute: the receiving node calls `coordinate`, which uses
  // run_on_leader() or relay_verb(), and makes the response.
  template <typename Arguments>
  void coordinate(const std::function<Async<Document>(const ActionCall&)>& coordinate) {
    bindings_[typeid(Arguments)].coordinate = coordinate;
  }

  bool serves_all_actions() const;

  // For an authorized client. Calls `respond` once, by about the deadline.
  void run(ActionCall call, std::function<void(Document)> respond);
  Async<Document> run_on_leader(const ActionCall& call);

  // A linearizable read of the control state. `inspect` is optional, and is not called after the
  // result.
  Async<KvCode> read_control_state(uint64_t deadline_ns,
                                   std::function<void(const ControlState&)> inspect);
  bool is_control_writer_idle() const { return control_->writer()->idle(); }

  void set_topology(const std::shared_ptr<const Topology>& topology) override;
  void set_expelled(const std::string& why) override;

 private:
  struct Binding {
    Scope* scope = nullptr;
    std::function<Async<HandlerResult>(const ActionCall&)> decide;
    std::function<Async<Document>(const ActionCall&)> coordinate;
  };

  static Async<HandlerResult> as_result(Async<HandlerResult> job) { return job; }
  static Async<HandlerResult> as_result(Async<Document> job);
  static Async<HandlerResult> as_result(HandlerResult decision);

  const Binding& binding_of(const ActionCall& call) const;
  bool is_member() const { return topology_ && expelled_.empty() && !scope_.stopping(); }

  // These two own the call, which the other steps borrow.
  Async<Document> serve_client(ActionCall call);
  Async<Document> serve_peer(VerbRequest request);
  // These two return the response that ends the call, or nothing if it can proceed.
  Async<std::optional<Document>> await_control_state(uint64_t deadline_ns);
  Async<std::optional<Document>> await_level(const ActionCall& call);
  Async<Document> execute(const ActionCall& call);
  Async<EditResult> run_edit(const ActionCall& call, const PlannedChange& change);

  PeerRpc* const rpc_;
  Control* const control_;
  std::map<std::type_index, Binding> bindings_;
  std::shared_ptr<const Topology> topology_;
  Scope relays_{&scope_};  // owns no jobs; stopping it interrupts the relayed requests
  std::string expelled_;   // why this node is no longer a member; empty while it is one
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_ADMIN_DISPATCHER_H_
