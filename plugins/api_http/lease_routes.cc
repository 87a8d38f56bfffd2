#include "lease_routes.h"

#include <algorithm>
#include <boost/json/serialize.hpp>

#include "grey/kv_lease_sessions.h"
#include "json_text.h"
#include "lease_id.h"
#include "session_headers.h"

namespace grey::http {
namespace {

class LeaseExchange final : public Exchange, private KvLeaseDone {
 public:
  LeaseExchange(const Call& call, const KvLeaseRequest& request, std::string near_key)
      : leases_(call.context->leases),
        loop_(call.loop),
        timeout_ms_(call.timeout_ms),
        request_(request),
        near_key_(std::move(near_key)) {}

  // False: the service has no sessions for leases.
  bool use_session(const KvSession& session) {
    session_ = session;
    sessions_ = query_interface<KvLeaseSessions>(leases_);
    return static_cast<bool>(sessions_);
  }

 private:
  void run() override {
    request_.struct_size = sizeof(request_);
    request_.deadline_ns = loop_->now_ns() + timeout_ms_ * 1'000'000;
    request_.near_key = view_of(near_key_);
    if (sessions_) return sessions_->submit(loop_, &request_, &session_, this);
    leases_->submit(loop_, &request_, this);
  }
  void done(const KvLeaseResponse* response) noexcept override { finish(response_for(*response)); }
  Response response_for(const KvLeaseResponse& lease) const;

  KvLeases* const leases_;
  Loop* const loop_;
  const uint64_t timeout_ms_;
  KvLeaseRequest request_;
  const std::string near_key_;
  Ref<KvLeaseSessions> sessions_;  // null without a session
  KvSession session_{};
};

Response LeaseExchange::response_for(const KvLeaseResponse& lease) const {
  if (lease.code == KvCode::not_found) {
    return kv_error_response(lease.code, lease_ended_message(request_.lease));
  }
  if (lease.code != KvCode::ok) return kv_error_response(lease.code, lease.message);
  Response response;
  if (request_.verb == KvLeaseVerb::revoke) {
    response.status = 204;
    return response;
  }
  const bool granted = request_.verb == KvLeaseVerb::grant;
  boost::json::object fields;
  fields.emplace("lease", hex_text(lease.lease));
  add_ttl(&fields, lease.ttl_ms);
  if (!granted) {
    fields.emplace("remaining", std::to_string(lease.remaining_ms) + "ms");
    add_bytes(&fields, "owner", text_of(lease.owner));
  }
  response = json_response(granted ? 201 : 200, boost::json::serialize(fields) + "\n");
  response.fields = "Cache-Control: no-store\r\n";
  return response;
}

ExchangePtr make_lease_exchange(Call& call, const KvLeaseRequest& request,
                                std::string near_key = {}) {
  if (!call.context->leases) return not_implemented("/v1/leases");
  if (call.request->if_match || call.request->if_none_match) {
    return bad_request("a lease request cannot use conditional headers");
  }
  // The other requests are idempotent, so they can ignore a session.
  KvSession session{};
  if (request.verb == KvLeaseVerb::grant && !read_session(call, &session)) {
    return bad_request(call.error);
  }
  auto exchange = std::make_shared<LeaseExchange>(call, request, std::move(near_key));
  if (session.has_session != 0 && !exchange->use_session(session)) {
    return not_implemented("a lease grant in a session");
  }
  exchange->operation = call.operation;
  // A revoke deletes keys. The others count as reads of no key, and so wait only for such requests.
  exchange->access = request.verb == KvLeaseVerb::revoke ? Access::everything : Access::read;
  return exchange;
}

ExchangePtr use_lease(Call& call, KvLeaseVerb verb) {
  const auto id = parse_lease_id(call.path_parameter);
  if (!id) return bad_request(kBadLeaseId);
  KvLeaseRequest request = {};
  request.verb = verb;
  std::ranges::copy(*id, request.lease);
  return make_lease_exchange(call, request);
}

}  // namespace

ExchangePtr grant_lease(Call& call) {
  const std::string* ttl = call.target->find("ttl");
  KvLeaseRequest request = {};
  request.verb = KvLeaseVerb::grant;
  request.ttl_ms = ttl ? parse_duration_ms(*ttl).value_or(0) : 0;
  if (request.ttl_ms < kMinLeaseTtlMs || request.ttl_ms > kMaxLeaseTtlMs) {
    return bad_request("the ttl parameter must be a duration from 1s to 24h, such as ?ttl=15s");
  }
  const std::string* near_key = call.target->find("key");
  if (!near_key) return make_lease_exchange(call, request);
  if (near_key->empty()) return bad_request("the key is empty");
  if (near_key->size() > call.context->max_key_bytes) return key_too_large(call);
  return make_lease_exchange(call, request, *near_key);
}

ExchangePtr keep_lease_alive(Call& call) {
  return use_lease(call, KvLeaseVerb::keep_alive);
}

ExchangePtr inspect_lease(Call& call) {
  return use_lease(call, KvLeaseVerb::inspect);
}

ExchangePtr revoke_lease(Call& call) {
  return use_lease(call, KvLeaseVerb::revoke);
}

}  // namespace grey::http
