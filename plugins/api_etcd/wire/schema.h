// The field numbers and names of etcd's v3 messages, for both protobuf and JSON. Fields that the
// plugin neither reads nor writes are left out.
#ifndef GREY_PLUGINS_API_ETCD_WIRE_SCHEMA_H_
#define GREY_PLUGINS_API_ETCD_WIRE_SCHEMA_H_

#include <algorithm>
#include <array>
#include <cstdint>
#include <span>
#include <string_view>

namespace grey::etcd {

enum class Message : uint8_t {
  empty,
  header,
  key_value,
  event,
  range_request,
  range_response,
  put_request,
  put_response,
  delete_request,
  delete_response,
  compare,
  request_op,
  response_op,
  txn_request,
  txn_response,
  compact_request,
  header_response,
  watch_request,
  watch_create,
  watch_cancel,
  watch_response,
  grant_request,
  lease_id,
  lease_response,
  ttl_request,
  ttl_response,
  leases_response,
  lock_request,
  lock_response,
  unlock_request,
  leader_key,
  campaign_request,
  campaign_response,
  proclaim_request,
  resign_request,
  leader_request,
  leader_response,
  member,
  member_list_response,
  status_response,
  snapshot_response,
  alarm_request,
  alarm_member,
  alarm_response,
  member_list_request,
  auth_status_response,
  health_request,
  health_response,
  authenticate_request,
  authenticate_response,
};

enum class FieldType : uint8_t { int64, uint64, boolean, enumeration, bytes, string, message };

struct Field {
  uint32_t number;
  std::string_view name;
  FieldType type;
  Message message = Message::empty;
  bool is_repeated = false;
  std::string_view enumerators = {};  // their names from 0 on, separated by spaces
  bool is_in_oneof = false;           // a message has at most one oneof

  constexpr bool is_varint() const { return type <= FieldType::enumeration; }
  // Empty past the last one.
  constexpr std::string_view enumerator(uint64_t value) const {
    std::string_view names = enumerators;
    for (; value != 0 && !names.empty(); --value) {
      names.remove_prefix(std::min(names.size(), names.substr(0, names.find(' ')).size() + 1));
    }
    return names.substr(0, names.find(' '));
  }
};

namespace schema {

using enum FieldType;
using M = Message;

constexpr Field list_of(uint32_t number, std::string_view name, Message of) {
  return {number, name, message, of, true};
}
constexpr Field choice(uint32_t number, std::string_view name, std::string_view names,
                       bool is_repeated = false) {
  return {number, name, enumeration, M::empty, is_repeated, names};
}
constexpr Field one_of(uint32_t number, std::string_view name, FieldType type,
                       Message of = M::empty) {
  return {number, name, type, of, false, {}, true};
}

inline constexpr Field kHeaderField{1, "header", message, M::header};

// clang-format off
inline constexpr Field kHeader[] = {
    {1, "cluster_id", uint64}, {2, "member_id", uint64}, {3, "revision", int64},
    {4, "raft_term", uint64}};
inline constexpr Field kKeyValue[] = {
    {1, "key", bytes}, {2, "create_revision", int64}, {3, "mod_revision", int64},
    {4, "version", int64}, {5, "value", bytes}, {6, "lease", int64}};
inline constexpr Field kEvent[] = {
    choice(1, "type", "PUT DELETE"), {2, "kv", message, M::key_value},
    {3, "prev_kv", message, M::key_value}};
inline constexpr Field kRangeRequest[] = {
    {1, "key", bytes}, {2, "range_end", bytes}, {3, "limit", int64}, {4, "revision", int64},
    choice(5, "sort_order", "NONE ASCEND DESCEND"),
    choice(6, "sort_target", "KEY VERSION CREATE MOD VALUE"),
    {7, "serializable", boolean}, {8, "keys_only", boolean}, {9, "count_only", boolean},
    {10, "min_mod_revision", int64}, {11, "max_mod_revision", int64},
    {12, "min_create_revision", int64}, {13, "max_create_revision", int64}};
inline constexpr Field kRangeResponse[] = {
    kHeaderField, list_of(2, "kvs", M::key_value), {3, "more", boolean}, {4, "count", int64}};
inline constexpr Field kPutRequest[] = {
    {1, "key", bytes}, {2, "value", bytes}, {3, "lease", int64}, {4, "prev_kv", boolean},
    {5, "ignore_value", boolean}, {6, "ignore_lease", boolean}};
inline constexpr Field kPutResponse[] = {kHeaderField, {2, "prev_kv", message, M::key_value}};
inline constexpr Field kDeleteRequest[] = {
    {1, "key", bytes}, {2, "range_end", bytes}, {3, "prev_kv", boolean}};
inline constexpr Field kDeleteResponse[] = {
    kHeaderField, {2, "deleted", int64}, list_of(3, "prev_kvs", M::key_value)};
inline constexpr Field kCompare[] = {
    choice(1, "result", "EQUAL GREATER LESS NOT_EQUAL"),
    choice(2, "target", "VERSION CREATE MOD VALUE LEASE"), {3, "key", bytes},
    one_of(4, "version", int64), one_of(5, "create_revision", int64),
    one_of(6, "mod_revision", int64), one_of(7, "value", bytes), one_of(8, "lease", int64),
    {64, "range_end", bytes}};
inline constexpr Field kRequestOp[] = {
    one_of(1, "request_range", message, M::range_request),
    one_of(2, "request_put", message, M::put_request),
    one_of(3, "request_delete_range", message, M::delete_request),
    one_of(4, "request_txn", message, M::txn_request)};
inline constexpr Field kResponseOp[] = {
    {1, "response_range", message, M::range_response},
    {2, "response_put", message, M::put_response},
    {3, "response_delete_range", message, M::delete_response},
    {4, "response_txn", message, M::txn_response}};
inline constexpr Field kTxnRequest[] = {
    list_of(1, "compare", M::compare), list_of(2, "success", M::request_op),
    list_of(3, "failure", M::request_op)};
inline constexpr Field kTxnResponse[] = {
    kHeaderField, {2, "succeeded", boolean}, list_of(3, "responses", M::response_op)};
inline constexpr Field kCompactRequest[] = {{1, "revision", int64}};
inline constexpr Field kHeaderResponse[] = {kHeaderField};
inline constexpr Field kWatchRequest[] = {
    one_of(1, "create_request", message, M::watch_create),
    one_of(2, "cancel_request", message, M::watch_cancel), one_of(3, "progress_request", message)};
inline constexpr Field kWatchCreate[] = {
    {1, "key", bytes}, {2, "range_end", bytes}, {3, "start_revision", int64},
    {4, "progress_notify", boolean}, choice(5, "filters", "NOPUT NODELETE", true),
    {6, "prev_kv", boolean}, {7, "watch_id", int64}, {8, "fragment", boolean}};
inline constexpr Field kWatchCancel[] = {{1, "watch_id", int64}};
inline constexpr Field kWatchResponse[] = {
    kHeaderField, {2, "watch_id", int64}, {3, "created", boolean}, {4, "canceled", boolean},
    {5, "compact_revision", int64}, {6, "cancel_reason", string}, {7, "fragment", boolean},
    list_of(11, "events", M::event)};
inline constexpr Field kGrantRequest[] = {{1, "TTL", int64}, {2, "ID", int64}};
inline constexpr Field kLeaseId[] = {{1, "ID", int64}};
inline constexpr Field kLeaseResponse[] = {kHeaderField, {2, "ID", int64}, {3, "TTL", int64}};
inline constexpr Field kTtlRequest[] = {{1, "ID", int64}, {2, "keys", boolean}};
inline constexpr Field kTtlResponse[] = {
    kHeaderField, {2, "ID", int64}, {3, "TTL", int64}, {4, "grantedTTL", int64},
    {5, "keys", bytes, M::empty, true}};
inline constexpr Field kLeasesResponse[] = {kHeaderField, list_of(2, "leases", M::lease_id)};
inline constexpr Field kLockRequest[] = {{1, "name", bytes}, {2, "lease", int64}};
inline constexpr Field kLockResponse[] = {kHeaderField, {2, "key", bytes}};
inline constexpr Field kUnlockRequest[] = {{1, "key", bytes}};
inline constexpr Field kLeaderKey[] = {
    {1, "name", bytes}, {2, "key", bytes}, {3, "rev", int64}, {4, "lease", int64}};
inline constexpr Field kCampaignRequest[] = {
    {1, "name", bytes}, {2, "lease", int64}, {3, "value", bytes}};
inline constexpr Field kCampaignResponse[] = {kHeaderField, {2, "leader", message, M::leader_key}};
inline constexpr Field kProclaimRequest[] = {
    {1, "leader", message, M::leader_key}, {2, "value", bytes}};
inline constexpr Field kResignRequest[] = {{1, "leader", message, M::leader_key}};
inline constexpr Field kLeaderRequest[] = {{1, "name", bytes}};
inline constexpr Field kLeaderResponse[] = {kHeaderField, {2, "kv", message, M::key_value}};
inline constexpr Field kMember[] = {
    {1, "ID", uint64}, {2, "name", string}, {3, "peerURLs", string, M::empty, true},
    {4, "clientURLs", string, M::empty, true}};
inline constexpr Field kMemberListResponse[] = {kHeaderField, list_of(2, "members", M::member)};
inline constexpr Field kStatusResponse[] = {
    kHeaderField, {2, "version", string}, {3, "dbSize", int64}, {4, "leader", uint64},
    {5, "raftIndex", uint64}, {6, "raftTerm", uint64}, {7, "raftAppliedIndex", uint64},
    {8, "errors", string, M::empty, true}, {9, "dbSizeInUse", int64}};
inline constexpr Field kSnapshotResponse[] = {
    kHeaderField, {2, "remaining_bytes", uint64}, {3, "blob", bytes}};
inline constexpr Field kAlarmRequest[] = {
    choice(1, "action", "GET ACTIVATE DEACTIVATE"), choice(3, "alarm", "NONE NOSPACE CORRUPT")};
inline constexpr Field kAlarmMember[] = {
    {1, "memberID", uint64}, choice(2, "alarm", "NONE NOSPACE CORRUPT")};
inline constexpr Field kAlarmResponse[] = {kHeaderField, list_of(2, "alarms", M::alarm_member)};
inline constexpr Field kMemberListRequest[] = {{1, "linearizable", boolean}};
inline constexpr Field kAuthStatusResponse[] = {
    kHeaderField, {2, "enabled", boolean}, {3, "authRevision", uint64}};
inline constexpr Field kHealthRequest[] = {{1, "service", string}};
inline constexpr Field kHealthResponse[] = {
    choice(1, "status", "UNKNOWN SERVING NOT_SERVING SERVICE_UNKNOWN")};
inline constexpr Field kAuthenticateRequest[] = {{1, "name", string}, {2, "password", string}};
inline constexpr Field kAuthenticateResponse[] = {kHeaderField, {2, "token", string}};

// By Message.
inline constexpr std::span<const Field> kMessages[] = {
    {}, kHeader, kKeyValue, kEvent,
    kRangeRequest, kRangeResponse, kPutRequest, kPutResponse, kDeleteRequest, kDeleteResponse,
    kCompare, kRequestOp, kResponseOp, kTxnRequest, kTxnResponse, kCompactRequest, kHeaderResponse,
    kWatchRequest, kWatchCreate, kWatchCancel, kWatchResponse,
    kGrantRequest, kLeaseId, kLeaseResponse, kTtlRequest, kTtlResponse, kLeasesResponse,
    kLockRequest, kLockResponse, kUnlockRequest, kLeaderKey, kCampaignRequest, kCampaignResponse,
    kProclaimRequest, kResignRequest, kLeaderRequest, kLeaderResponse,
    kMember, kMemberListResponse, kStatusResponse, kSnapshotResponse, kAlarmRequest, kAlarmMember,
    kAlarmResponse, kMemberListRequest, kAuthStatusResponse, kHealthRequest, kHealthResponse,
    kAuthenticateRequest, kAuthenticateResponse};
// clang-format on

static_assert(std::size(kMessages) == static_cast<size_t>(M::authenticate_response) + 1);

}  // namespace schema

constexpr std::span<const Field> fields_of(Message message) {
  return schema::kMessages[static_cast<size_t>(message)];
}

// A field of a message, given by its name. A wrong name does not compile.
template <Message kMessage>
struct FieldName {
  // NOLINTNEXTLINE(google-explicit-constructor): it is written as a string literal
  consteval FieldName(const char* name) {
    while (fields_of(kMessage).data()[index].name != name) ++index;
    number = fields_of(kMessage)[index].number;
  }

  size_t index = 0;
  uint32_t number = 0;
};

}  // namespace grey::etcd

#endif  // GREY_PLUGINS_API_ETCD_WIRE_SCHEMA_H_
