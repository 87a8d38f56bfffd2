// The responses of documents and actions, and the one table of their errors.
#ifndef GREY_SERVICE_KV_ADMIN_RESPONSES_H_
#define GREY_SERVICE_KV_ADMIN_RESPONSES_H_

#include <boost/json/object.hpp>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "control/control_change.h"

namespace grey::kv {

struct Document {
  uint32_t http_status = 200;
  std::string json;
};

Document json_document(const boost::json::object& fields);
// The response to a dry run whose change would be accepted. A refusal is the action's own error.
Document preview_document(bool would_change, const std::vector<std::string>& warnings = {});

// {"error": {...}}.
Document error_document(uint32_t http_status, std::string_view code, std::string_view message,
                        bool retryable);
// Takes the status, the error's name and whether it is retryable from the error table.
Document error_document(KvCode code, std::string_view message);
// The error table's first code with this status; `ok` for 200.
KvCode code_of_http_status(uint32_t http_status);

Document bad_request(std::string_view message);
// The change would do harm; the message says what to do instead.
Document unsafe(std::string_view why);
Document not_serving();
// There was no leader to ask, so the client can retry.
Document nobody_leads(const std::string& why);
// `requires_level` is the start of a sentence, such as "quotas require".
Document level_unavailable(const ControlState& state, uint32_t level,
                           const std::string& requires_level);

inline constexpr char kChangeIsRepeatable[] =
    "the control group did not confirm the change in time; it is safe to retry";

// For a change of the control state that was not confirmed. `advice` is for an unknown outcome.
Document change_failure(ChangeOutcome outcome, const char* advice = kChangeIsRepeatable);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_ADMIN_RESPONSES_H_
