#include "admin/responses.h"

#include <algorithm>
#include <boost/json.hpp>

#include "grey/common/client_identity.h"
#include "grey/kv_access.h"
#include "grey/kv_versioned.h"

namespace grey::kv {
namespace {

struct AdminError {
  KvCode code;
  uint32_t http_status;
  const char* name;
  bool is_retryable;
};

// The first row also stands for the codes that are not listed.
constexpr AdminError kAdminErrors[] = {
    {KvCode::no_quorum, 503, "no_quorum", true},
    {KvCode::starting, 503, "starting", true},
    {KvCode::bad_request, 400, "bad_request", false},
    {kUnauthenticated, 401, "unauthenticated", false},
    {kForbidden, 403, "forbidden", false},
    {KvCode::not_found, 404, "not_found", false},
    {KvCode{kKvNoKeyspace}, 404, "not_found", false},
    {KvCode::condition_failed, 409, "unsafe", false},
    {KvCode::too_large, 413, "too_large", false},
    {KvCode::busy, 429, "busy", true},
    {KvCode::internal, 500, "internal", false},
    {KvCode::not_implemented, 501, "not_implemented", false},
    {KvCode::unknown_outcome, 504, "unknown_outcome", false},
    {KvCode::no_space, 507, "no_space", true},
};

}  // namespace

Document json_document(const boost::json::object& fields) {
  return {200, boost::json::serialize(fields)};
}

Document preview_document(bool would_change, const std::vector<std::string>& warnings) {
  return json_document({{"would_change", would_change},
                        {"warnings", boost::json::array(warnings.begin(), warnings.end())}});
}

Document error_document(uint32_t http_status, std::string_view code, std::string_view message,
                        bool retryable) {
  boost::json::object out;
  out["error"] = {{"code", code}, {"message", message}, {"retryable", retryable}};
  return {http_status, boost::json::serialize(out)};
}

Document error_document(KvCode code, std::string_view message) {
  const AdminError* error = std::ranges::find(kAdminErrors, code, &AdminError::code);
  if (error == std::end(kAdminErrors)) error = std::begin(kAdminErrors);
  return error_document(error->http_status, error->name, message, error->is_retryable);
}

KvCode code_of_http_status(uint32_t http_status) {
  if (http_status == 200) return KvCode::ok;
  const AdminError* error = std::ranges::find(kAdminErrors, http_status, &AdminError::http_status);
  return error == std::end(kAdminErrors) ? KvCode::internal : error->code;
}

Document bad_request(std::string_view message) {
  return error_document(KvCode::bad_request, message);
}

Document unsafe(std::string_view why) {
  return error_document(KvCode::condition_failed, why);
}

Document not_serving() {
  return error_document(KvCode::starting, "this node is not serving as a member");
}

Document nobody_leads(const std::string& why) {
  return error_document(KvCode::no_quorum, why + "; nothing was changed");
}

Document level_unavailable(const ControlState& state, uint32_t level,
                           const std::string& requires_level) {
  const std::string needs = requires_level + " feature level " + std::to_string(level);
  if (state.revision == 0 || state.cluster.next_level >= level) {
    return error_document(
        KvCode::starting,
        needs + ", which is not active yet; raising the level needs every member to be running");
  }
  return error_document(KvCode::not_implemented,
                        needs + "; upgrade all nodes, then run greyctl cluster finalize");
}

Document change_failure(ChangeOutcome outcome, const char* advice) {
  switch (outcome) {
    case ChangeOutcome::not_serving:
      return not_serving();
    case ChangeOutcome::level_pending:
      return nobody_leads(
          "the cluster is still raising its feature level, which needs every member to be running");
    case ChangeOutcome::no_quorum:
      return nobody_leads("the control group has no leader with a quorum");
    case ChangeOutcome::inconsistent:
      return error_document(
          KvCode::internal,
          "nothing was changed: the cluster state would be inconsistent; see the nodes' logs");
    default:
      return error_document(KvCode::unknown_outcome, advice);
  }
}

}  // namespace grey::kv
