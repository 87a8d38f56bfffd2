// The administrative commands to the shards of versioned keyspaces. On loop 0.
#ifndef GREY_SERVICE_KV_VERSIONED_KEYSPACE_ADMIN_H_
#define GREY_SERVICE_KV_VERSIONED_KEYSPACE_ADMIN_H_

#include <boost/json/object.hpp>
#include <map>
#include <optional>
#include <string>

#include "admin/responses.h"
#include "versioned/history_limit.h"
#include "versioned/keyspace_call.h"

namespace grey::kv {

// A request that erases keys for longer than this reports that it is unfinished.
inline constexpr uint64_t kDeletionStepsNs = 1'000'000'000;

// One action on one keyspace.
struct KeyspaceAction {
  // Why it cannot start, if there is a reason.
  std::optional<Document> refusal() const;
  std::string root() const;
  uint64_t now_ns() const { return router->own_loop()->now_ns(); }
  Async<const KeyspaceReply*> ask(Buffer command) const;
  boost::json::object describe(const KeyspaceState& state) const;

  Router* router;
  const HistoryLimit* history;
  uint64_t deadline_ns;
  std::string name;
};

Document keyspace_error(const KeyspaceReply& reply);

// These return the error, or else describe their result in `out`.
Async<std::optional<Document>> list_keyspaces_of_cluster(
    Router* router, const HistoryLimit* history, uint64_t deadline_ns,
    std::map<std::string, boost::json::object>* out);
Async<std::optional<Document>> create_named_keyspace(const KeyspaceAction& keyspace,
                                                     boost::json::object* out);
Async<std::optional<Document>> delete_named_keyspace(const KeyspaceAction& keyspace,
                                                     boost::json::object* out);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_VERSIONED_KEYSPACE_ADMIN_H_
