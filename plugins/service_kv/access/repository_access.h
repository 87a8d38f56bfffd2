// A backup repository's chain and status belong to the identity that opened them. Other identities
// need its agents' lock or cluster write permission. An owner whose token is revoked or has expired
// no longer counts.
#ifndef GREY_SERVICE_KV_ACCESS_REPOSITORY_ACCESS_H_
#define GREY_SERVICE_KV_ACCESS_REPOSITORY_ACCESS_H_

#include <cstdint>
#include <functional>
#include <optional>

#include "access/client_context.h"
#include "layout/backup_owners.h"

namespace grey::kv {

// For a client that has the request's other permissions. Calls `done` once on its loop, possibly
// without suspending, and retains the client until then.
Async<> authorize_repository_use(ClientContext* client, RepositoryUse use, uint64_t deadline_ns,
                                 std::function<void(std::optional<Denial>)> done);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_ACCESS_REPOSITORY_ACCESS_H_
