#include "access/audit_query.h"

#include <algorithm>
#include <boost/json.hpp>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "admin/json_fields.h"
#include "layout/field_codec.h"

namespace grey::kv {
namespace {

namespace json = boost::json;

constexpr int64_t kDefaultAuditEvents = 100;
constexpr int64_t kMaxAuditEvents = 1000;

struct AuditRequest {
  uint32_t limit = 0;
  bool wants_actions = false;
  bool wants_denials = false;
};

constexpr auto kAuditRequestFields = [](auto& codec, Is<AuditRequest> auto& request) {
  codec(request.limit);
  codec.require(request.limit <= kMaxAuditEvents);
  codec.flags(request.wants_actions, request.wants_denials);
};

constexpr auto kAuditReplyFields = [](auto& codec, Is<bool> auto& is_complete, auto& lines) {
  codec(is_complete);
  codec.list_to_end(lines, kPlainFields, 2 * kMaxAuditEvents);  // so many of each kind
};

// False if the node could not read all of its files. A line that a crash has cut off is skipped.
bool read_audit_reply(const std::string& reply, std::vector<json::object>* events) {
  bool is_complete = false;
  std::vector<std::string_view> lines;
  const bool is_valid = decode_fields(view_of(reply), kAuditReplyFields, &is_complete, &lines);
  for (const std::string_view line : lines) {
    json::object event = fields_of(std::string(line));
    const json::value* time = event.if_contains("time_ms");
    if (time && time->is_int64()) events->push_back(std::move(event));
  }
  return is_valid && is_complete;
}

Document merge_audit_replies(const Topology& topology,
                             const std::map<uint32_t, std::string>& replies, size_t limit) {
  std::vector<json::object> events;
  json::array warnings;
  for (const Member* member : topology.members) {
    const auto reply = replies.find(member->number);
    if (reply != replies.end() && read_audit_reply(reply->second, &events)) continue;
    warnings.emplace_back("the events of " + member->node_id +
                          " are missing: it did not respond or cannot read its audit files");
  }
  std::stable_sort(events.begin(), events.end(), [](const json::object& a, const json::object& b) {
    return a.at("time_ms").get_int64() < b.at("time_ms").get_int64();
  });
  json::array newest;
  for (size_t i = events.size() - std::min(limit, events.size()); i < events.size(); ++i) {
    newest.emplace_back(std::move(events[i]));
  }
  return {200, json::serialize(
                   json::object{{"events", std::move(newest)}, {"warnings", std::move(warnings)}})};
}

}  // namespace

AuditQuery::AuditQuery(Loop* loop, PeerRpc* rpc, AuditLog* log) : JobComponent(loop), rpc_(rpc) {
  rpc->serve(MessageType::audit_request, [rpc, log](PeerCaller caller, ByteView body) {
    AuditRequest request;
    if (!decode_fields(body, kAuditRequestFields, &request)) return false;
    std::vector<AuditKind> kinds;
    if (request.wants_actions) kinds.push_back(AuditKind::action);
    if (request.wants_denials) kinds.push_back(AuditKind::denial);
    log->read(std::move(kinds), request.limit,
              [rpc, caller](Status status, const std::vector<std::string>& lines) {
                rpc->reply(caller, MessageType::audit_reply,
                           encode_fields(kAuditReplyFields, status.ok(), lines));
              });
    return true;
  });
}

void AuditQuery::add_actions(ActionDispatcher* actions) {
  actions->serve<action::ReadAuditLog>(&scope_, std::bind_front(&AuditQuery::query, this));
}

Async<Document> AuditQuery::query(const action::ReadAuditLog& arguments, const ActionCall& call) {
  const int64_t limit = arguments.limit.value_or(kDefaultAuditEvents);
  const std::string kind = arguments.kind.value_or("");
  if (limit < 1 || limit > kMaxAuditEvents ||
      (!kind.empty() && kind != "action" && kind != "denial")) {
    co_return bad_request("limit must be 1 to 1000, and kind must be action or denial");
  }
  if (!topology_ || scope_.stopping()) co_return not_serving();
  const AuditRequest request{static_cast<uint32_t>(limit), kind != "denial", kind != "action"};
  const std::string body = encode_fields(kAuditRequestFields, request);
  const std::shared_ptr<const Topology> topology = topology_;
  std::map<uint32_t, std::string> replies;
  const auto accept = [&replies](uint32_t node, ByteView reply) {
    replies[node] = text_of(rpc_body(reply));
    return true;
  };
  co_await rpc_->ask_members(&scope_, topology->member_numbers(),
                             rpc_head(MessageType::audit_request) + body, call.deadline_ns(),
                             accept);
  co_return merge_audit_replies(*topology, replies, static_cast<size_t>(limit));
}

}  // namespace grey::kv
