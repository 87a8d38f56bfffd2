#include "route_table.h"

#include "admin_routes.h"
#include "backup_routes.h"
#include "console_route.h"
#include "key_routes.h"
#include "lease_routes.h"
#include "listing_routes.h"
#include "openapi_route.h"
#include "watch_route.h"

namespace grey::http {
namespace {

using Needs = KvPermission;
using Body = BodySchema;

constexpr std::string_view kRangeQuery =
    "prefix start end limit cursor keys_only count_only separator reverse consistency timeout";

// The most frequent routes come first. Allow headers list the methods in this order.
constexpr Route kRoutes[] = {
    {Method::get, "/v1/kv/{key}", Needs::read_key, "consistency timeout", Body::none, get_key,
     "get"},
    {Method::put, "/v1/kv/{key}", Needs::write_key, "ttl lease timeout", Body::value, put_key,
     "put"},
    {Method::erase, "/v1/kv/{key}", Needs::write_key, "timeout", Body::none, delete_key, "delete"},
    {Method::get, "/v1/kv", Needs::connect, kRangeQuery, Body::none, list_keys, "range"},
    {Method::erase, "/v1/kv", Needs::connect, "prefix all timeout", Body::none, delete_prefix,
     "delete_prefix"},
    {Method::post, "/v1/batch", Needs::connect, "timeout", Body::batch, run_batch, "batch"},
    {Method::post, "/v1/txn", Needs::connect, "timeout", Body::batch, run_txn, "txn"},
    {Method::get, "/v1/watch", Needs::connect, "key prefix since initial progress timeout",
     Body::none, watch_keys, "watch"},
    {Method::get, "/v1/leases", Needs::connect, "limit cursor timeout", Body::none, list_leases,
     "leases/list"},
    {Method::get, "/v1/lease-keys/{id}", Needs::connect, "limit cursor timeout", Body::none,
     list_lease_keys, "leases/keys"},
    {Method::post, "/v1/leases", Needs::connect, "ttl key timeout", Body::none, grant_lease,
     "lease_grant"},
    {Method::get, "/v1/leases/{id}", Needs::connect, "timeout", Body::none, inspect_lease,
     "lease_inspect"},
    {Method::post, "/v1/leases/{id}", Needs::connect, "timeout", Body::none, keep_lease_alive,
     "lease_keep_alive"},
    {Method::erase, "/v1/leases/{id}", Needs::connect, "timeout", Body::none, revoke_lease,
     "lease_revoke"},
    {Method::get, "/v1/snapshot", Needs::read_all, "consistency format max_pause", Body::none,
     take_backup, "backup"},
    {Method::post, "/v1/snapshot/chains/{id}", Needs::read_all, "after max_pause limit retention",
     Body::none, advance_chain, "backup"},
    {Method::erase, "/v1/snapshot/chains/{id}", Needs::read_all, "", Body::none, close_chain,
     "backup"},
    {Method::get, "/healthz", Needs::none, "timeout", Body::none, report_alive, nullptr},
    {Method::get, "/readyz", Needs::none, "scope timeout", Body::none, report_readiness, "readyz"},
    {Method::get, "/v1/version", Needs::none, "timeout", Body::none, report_version, nullptr},
    {Method::get, "/v1/openapi.json", Needs::none, "timeout", Body::none, get_openapi_document,
     nullptr},
    {Method::get, "/ui", Needs::none, kAnyQuery, Body::none, get_console_file, nullptr},
    {Method::get, "/ui/{file}", Needs::none, kAnyQuery, Body::none, get_console_file, nullptr},
    {Method::get, "/v1/plugins", Needs::cluster_read, "timeout", Body::none, list_plugins, nullptr},
    {Method::get, "/v1/cluster/status", Needs::cluster_read, "timeout", Body::none, get_document,
     "cluster/status"},
    {Method::get, "/v1/cluster/leader", Needs::cluster_read, "timeout", Body::none, get_document,
     "cluster/leader"},
    {Method::get, "/v1/cluster/replication", Needs::cluster_read, "timeout", Body::none,
     get_document, "cluster/replication"},
    {Method::get, "/v1/cluster/stats", Needs::cluster_read, "timeout", Body::none, get_document,
     "cluster/stats"},
    {Method::get, "/v1/cluster/diagnostics", Needs::cluster_read, "timeout", Body::none,
     get_document, "cluster/diagnostics"},
    {Method::get, "/v1/cluster/events", Needs::cluster_read, "timeout", Body::none, get_document,
     "cluster/events"},
    {Method::get, "/v1/cluster/members", Needs::cluster_read, "timeout", Body::none, get_document,
     "cluster/members"},
    {Method::post, "/v1/cluster/members", Needs::cluster_write, "timeout", Body::action,
     act_on_body, "members/add"},
    {Method::erase, "/v1/cluster/members/{id}", Needs::cluster_write, "force plan timeout",
     Body::none, remove_member, "members/remove"},
    {Method::get, "/v1/cluster/jobs", Needs::cluster_read, "timeout", Body::none,
     act_without_arguments, "jobs/list"},
    {Method::get, "/v1/cluster/jobs/{id}", Needs::cluster_read, "timeout", Body::none, act_on_job,
     "jobs/get"},
    {Method::erase, "/v1/cluster/jobs/{id}", Needs::cluster_write, "timeout", Body::none,
     act_on_job, "jobs/cancel"},
    {Method::post, "/v1/cluster/finalize", Needs::cluster_write, "timeout", Body::action,
     act_on_body, "finalize"},
    {Method::post, "/v1/cluster/rotate-gossip-key", Needs::cluster_write, "timeout", Body::action,
     act_on_body, "rotate-gossip-key"},
    {Method::post, "/v1/cluster/split", Needs::cluster_write, "timeout", Body::action, act_on_body,
     "split"},
    {Method::post, "/v1/cluster/transfer", Needs::cluster_write, "timeout", Body::action,
     act_on_body, "transfer"},
    {Method::post, "/v1/cluster/recover/plan", Needs::cluster_write, "timeout", Body::action,
     act_on_body, "recover/plan"},
    {Method::post, "/v1/cluster/recover/apply", Needs::cluster_write, "timeout", Body::plan,
     act_on_body, "recover/apply"},
    {Method::post, "/v1/cluster/recover/acknowledge", Needs::cluster_write, "timeout", Body::action,
     act_on_body, "recover/acknowledge"},
    {Method::get, "/v1/cluster/settings", Needs::cluster_read, "timeout", Body::none,
     act_without_arguments, "settings/get"},
    {Method::patch, "/v1/cluster/settings", Needs::cluster_write, "timeout", Body::action,
     act_on_body, "settings"},
    {Method::get, "/v1/cluster/verify", Needs::cluster_read, "timeout", Body::none, get_document,
     "cluster/verify"},
    {Method::post, "/v1/cluster/verify", Needs::cluster_write, "", Body::action, act_on_body,
     "verify"},
    {Method::get, "/v1/cluster/backups", Needs::cluster_read, "timeout", Body::none,
     act_without_arguments, "backups/list"},
    {Method::post, "/v1/cluster/backups", Needs::read_all, "timeout", Body::action, act_on_body,
     "backups/report"},
    {Method::erase, "/v1/cluster/backups/{name}", Needs::cluster_write, "timeout", Body::none,
     act_on_name, "backups/forget"},
    {Method::get, "/v1/cluster/quotas", Needs::cluster_read, "timeout", Body::none,
     act_without_arguments, "quotas/list"},
    {Method::post, "/v1/cluster/quotas", Needs::admin, "timeout", Body::action, act_on_body,
     "quotas/set"},
    {Method::erase, "/v1/cluster/quotas", Needs::admin, "prefix timeout", Body::none, delete_quota,
     "quotas/delete"},
    {Method::get, "/v1/access/whoami", Needs::connect, "timeout", Body::none, act_without_arguments,
     "access/whoami"},
    {Method::get, "/v1/access/status", Needs::cluster_read, "timeout", Body::none,
     act_without_arguments, "access/status"},
    {Method::post, "/v1/access/enable", Needs::admin, "timeout", Body::action, act_on_body,
     "access/enable"},
    {Method::post, "/v1/access/disable", Needs::admin, "timeout", Body::action, act_on_body,
     "access/disable"},
    {Method::get, "/v1/access/roles", Needs::admin, "timeout", Body::none, act_without_arguments,
     "access/roles/list"},
    {Method::post, "/v1/access/roles", Needs::admin, "timeout", Body::action, act_on_body,
     "access/roles/set"},
    {Method::erase, "/v1/access/roles/{name}", Needs::admin, "timeout", Body::none, act_on_name,
     "access/roles/delete"},
    {Method::get, "/v1/access/tokens", Needs::admin, "timeout", Body::none, act_without_arguments,
     "access/tokens/list"},
    {Method::post, "/v1/access/tokens", Needs::admin, "timeout", Body::action, act_on_body,
     "access/tokens/create"},
    {Method::erase, "/v1/access/tokens/{name}", Needs::admin, "timeout", Body::none, act_on_name,
     "access/tokens/revoke"},
    {Method::post, "/v1/access/rotate-token", Needs::admin, "timeout", Body::action, act_on_body,
     "access/tokens/rotate"},
    {Method::get, "/v1/access/grants", Needs::admin, "timeout", Body::none, act_without_arguments,
     "access/grants/list"},
    {Method::post, "/v1/access/grants", Needs::admin, "timeout", Body::action, act_on_body,
     "access/grants/add"},
    {Method::erase, "/v1/access/grants/{identity}", Needs::admin, "role timeout", Body::none,
     revoke_grant, "access/grants/revoke"},
    {Method::get, "/v1/access/audit", Needs::admin, "kind limit timeout", Body::none,
     read_audit_log, "access/audit"},
};

}  // namespace

std::span<const Route> all_routes() {
  return kRoutes;
}

}  // namespace grey::http
