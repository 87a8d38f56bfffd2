#include "calls/methods.h"

#include <algorithm>

#include "calls/cluster_calls.h"
#include "calls/kv_calls.h"
#include "calls/lease_calls.h"
#include "calls/range_call.h"
#include "calls/watch_call.h"
#include "locks/lock_calls.h"
#include "monitoring/monitoring_calls.h"
#include "snapshot/snapshot_call.h"

namespace grey::etcd {

namespace {

constexpr std::string_view kGrpcPrefix = "/etcdserverpb.";

// The most frequent ones come first.
std::span<const Method> all_methods() {
  using M = Message;
  static const Method methods[] = {
      {"KV/Range", "kv/range", M::range_request, M::range_response, kMakeRange},
      {"KV/Txn", "kv/txn", M::txn_request, M::txn_response, kMakeTxn},
      {"KV/Put", "kv/put", M::put_request, M::put_response, kMakePut},
      {"KV/DeleteRange", "kv/deleterange", M::delete_request, M::delete_response, kMakeDeleteRange},
      {"KV/Compact", "kv/compaction", M::compact_request, M::header_response, kMakeCompact},
      {"Watch/Watch", "watch", M::watch_request, M::watch_response, make_call<WatchCall>, true},
      {"Lease/LeaseGrant", "lease/grant", M::grant_request, M::lease_response, kMakeLeaseGrant},
      {"Lease/LeaseKeepAlive", "lease/keepalive", M::lease_id, M::lease_response,
       kMakeLeaseKeepAlive, true},
      {"Lease/LeaseRevoke", "lease/revoke", M::lease_id, M::header_response, kMakeLeaseRevoke},
      {"Lease/LeaseRevoke", "kv/lease/revoke", M::lease_id, M::header_response, kMakeLeaseRevoke},
      {"Lease/LeaseTimeToLive", "lease/timetolive", M::ttl_request, M::ttl_response,
       kMakeLeaseTimeToLive},
      {"Lease/LeaseTimeToLive", "kv/lease/timetolive", M::ttl_request, M::ttl_response,
       kMakeLeaseTimeToLive},
      {"Lease/LeaseLeases", "lease/leases", M::empty, M::leases_response, kMakeLeaseLeases},
      {"Lease/LeaseLeases", "kv/lease/leases", M::empty, M::leases_response, kMakeLeaseLeases},
      {"v3lockpb.Lock/Lock", "lock/lock", M::lock_request, M::lock_response, kMakeLock, false,
       true},
      {"v3lockpb.Lock/Unlock", "lock/unlock", M::unlock_request, M::header_response, kMakeUnlock},
      {"v3electionpb.Election/Campaign", "election/campaign", M::campaign_request,
       M::campaign_response, kMakeCampaign, false, true},
      {"v3electionpb.Election/Proclaim", "election/proclaim", M::proclaim_request,
       M::header_response, kMakeProclaim},
      {"v3electionpb.Election/Resign", "election/resign", M::resign_request, M::header_response,
       kMakeResign},
      {"v3electionpb.Election/Leader", "election/leader", M::leader_request, M::leader_response,
       kMakeLeader},
      {"v3electionpb.Election/Observe", "election/observe", M::leader_request, M::leader_response,
       kMakeObserve, true},
      {"Cluster/MemberList", "cluster/member/list", M::member_list_request, M::member_list_response,
       kMakeMemberList},
      {"Maintenance/Status", "maintenance/status", M::empty, M::status_response, kMakeStatus},
      {"Maintenance/Alarm", "maintenance/alarm", M::alarm_request, M::alarm_response, kMakeAlarm},
      {"Maintenance/Defragment", "maintenance/defragment", M::empty, M::header_response,
       kMakeDefragment},
      {"Maintenance/Snapshot", "maintenance/snapshot", M::empty, M::snapshot_response,
       kMakeSnapshot, true},
      {"Auth/Authenticate", "auth/authenticate", M::authenticate_request, M::authenticate_response,
       kMakeAuthenticate},
      {"Auth/AuthStatus", "auth/status", M::empty, M::auth_status_response, kMakeAuthStatus},
  };
  return methods;
}

struct Replacement {
  std::string_view grpc_prefix;
  std::string_view gateway_prefix;
  const char* advice;
};

constexpr Replacement kReplacements[] = {
    {"/etcdserverpb.Auth/User", "auth/user/", "use greyctl access token"},
    {"/etcdserverpb.Auth/Role", "auth/role/", "use greyctl access role"},
    {"/etcdserverpb.Auth/", "auth/", "use greyctl access enable, disable or status"},
    {"/etcdserverpb.Cluster/MemberRemove", "cluster/member/remove",
     "use greyctl cluster remove-member"},
    {"/etcdserverpb.Cluster/", "cluster/", "use greyctl cluster add-member or replace-member"},
    {"/etcdserverpb.Maintenance/MoveLeader", "maintenance/transfer-leadership",
     "use greyctl cluster transfer-leader"},
    {"/etcdserverpb.Maintenance/Hash", "maintenance/hash", "use greyctl cluster verify"},
    {"/etcdserverpb.Maintenance/Downgrade", "maintenance/downgrade",
     "see greyctl cluster finalize --help"},
};

// Empty if it is not a path of the gateway.
std::string_view without_version(std::string_view path) {
  for (const std::string_view prefix : {"/v3/", "/v3beta/"}) {
    if (path.starts_with(prefix)) return path.substr(prefix.size());
  }
  return {};
}

const Method* find_method(std::string_view Method::*column, std::string_view path) {
  const std::span<const Method> methods = all_methods();
  const auto found = std::ranges::find(methods, path, column);
  return found == methods.end() ? nullptr : &*found;
}

}  // namespace

const Method* find_grpc_method(std::string_view path) {
  if (const Method* health = find_health_method(path)) return health;
  const bool is_abbreviated = path.starts_with(kGrpcPrefix);
  if (!path.starts_with('/')) return nullptr;
  path.remove_prefix(is_abbreviated ? kGrpcPrefix.size() : 1);
  const bool has_package = path.find('.') != path.npos;
  return is_abbreviated == has_package ? nullptr : find_method(&Method::grpc_path, path);
}

const Method* find_gateway_method(std::string_view path) {
  return find_method(&Method::gateway_path, without_version(path));
}

RpcStatus unsupported_method(std::string_view path) {
  for (const Replacement& each : kReplacements) {
    if (path.starts_with(each.grpc_prefix) ||
        without_version(path).starts_with(each.gateway_prefix))
      return {GrpcCode::unimplemented,
              std::string("Grey does not support this method; ") + each.advice};
  }
  return {without_version(path).empty() ? GrpcCode::unimplemented : GrpcCode::not_found,
          "unknown method; Grey serves the API of etcd 3.5"};
}

}  // namespace grey::etcd
