// The documents and actions of KvService::document() and KvService::act(), by name.
#ifndef GREY_SERVICE_KV_ADMIN_OPERATIONS_H_
#define GREY_SERVICE_KV_ADMIN_OPERATIONS_H_

#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "cluster/documents.h"
#include "cluster/relay.h"
#include "grey/kv_access.h"
#include "layout/backup_owners.h"

namespace grey::kv {

enum class AdminKind : uint8_t {
  report,    // changes nothing
  change,    // is audited, and needs access rules that the control group has confirmed
  recovery,  // is audited, and works without a quorum
  data,  // like `change`, but its body has clients' values, so only a denial is audited, without it
  lease_listing,  // a client's read, which is admitted like its other requests for leases
};

struct AdminOperation {
  using Respond = std::function<void(Document)>;

  KvPermission permission;
  AdminKind kind;
  // Runs on loop 0, and responds once.
  std::function<void(const VerbRequest&, const Respond&)> run;
  // Set if the request concerns a backup repository, which may belong to another identity.
  RepositoryUse (*repository)(const VerbRequest&) = nullptr;
};

using AdminTable = std::map<std::string, AdminOperation, std::less<>>;

// Filled at startup and constant afterwards, so any loop may read it.
struct AdminOperations {
  AdminTable documents;
  AdminTable actions;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_ADMIN_OPERATIONS_H_
