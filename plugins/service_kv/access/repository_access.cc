#include "access/repository_access.h"

#include <string>
#include <utility>

#include "access/lock_holder.h"
#include "runtime/loops.h"

namespace grey::kv {
namespace {

// A request that may proceed anyway does not wait long for the control group.
constexpr uint64_t kOptionalClaimNs = 2'000'000'000;

Denial unconfirmed_repository_use(const std::string& reason) {
  return {KvCode::no_quorum, reason + "; nothing was changed. Retry later"};
}

Async<std::optional<Denial>> decide_repository_use(ClientContext* client, const std::string& name,
                                                   const std::string& owner, uint64_t deadline_ns) {
  Authorizer& authorizer = client->authorizer;
  if (owner.empty() || authorizer.may_use_repository_of(owner)) co_return std::nullopt;
  const std::string lock = "lock/{grey-backup-" + name + "}/";
  if (authorizer.principal().may(KvPermission::write_key, lock)) {
    const std::optional<std::string> holder =
        co_await find_lock_holder(client->router(), lock, deadline_ns);
    if (holder == authorizer.principal().identity) co_return std::nullopt;
    if (!holder && authorizer.mode() == KvAccessMode::enforced) {
      co_return unconfirmed_repository_use("the backup agents' lock cannot be read");
    }
  }
  if (authorizer.allow_repository_of(name, owner)) co_return std::nullopt;
  co_return client->denial();
}

// On loop 0.
Async<> find_repository_owner(const ServiceParts* service, const BackupRegistry::OwnerQuery& query,
                              uint64_t deadline_ns, std::optional<std::string>* owner) {
  if (*service->stopping) co_return;
  *owner = co_await (*service->backup_registry)->find_owner(query, deadline_ns);
}

}  // namespace

Async<> authorize_repository_use(ClientContext* client, RepositoryUse use, uint64_t deadline_ns,
                                 std::function<void(std::optional<Denial>)> done) {
  const Router* router = client->router();
  if (use.name.empty() || !router->serving() ||
      router->current_topology()->control->cluster.level < kBackupOwnerLevel) {
    co_return done(std::nullopt);
  }
  Host* host = client->access->host;
  const Principal& principal = client->authorizer.principal();
  const bool is_enforced = client->authorizer.mode() == KvAccessMode::enforced;
  const bool may_use_any = !is_enforced || principal.may(KvPermission::cluster_write);
  // An agent without credentials must be able to continue with a token once they are required.
  const bool claims = use.claims && (is_enforced || principal.authenticated());
  BackupRegistry::OwnerQuery query{
      use.name, claims ? principal.identity : "",
      [policy = client->access->active.get(), now_ms = host->clock()->wall_ms()](
          const std::string& identity) { return policy->has_identity(identity, now_ms); }};
  const Ref<Object> alive = Ref<Object>::share(client->owner);
  std::string owner = query.owner_in(*router->current_topology()->control);
  if (may_use_any) deadline_ns = std::min(deadline_ns, client->loop->now_ns() + kOptionalClaimNs);
  if (owner.empty() && (claims || !may_use_any)) {
    // This node may not have loaded a new owner yet.
    const ServiceParts* service = client->service;
    std::optional<std::string> found;
    const auto find = [&] { return find_repository_owner(service, query, deadline_ns, &found); };
    co_await in_scope(client->loop, service->shared->routers[0]->calls(), find);
    if (!found && !may_use_any) {
      co_return done(unconfirmed_repository_use(
          "the control group has not confirmed who owns the backup repository"));
    }
    owner = found.value_or("");
  }
  std::optional<Denial> denial =
      co_await decide_repository_use(client, use.name, owner, deadline_ns);
  done(std::move(denial));
}

}  // namespace grey::kv
