#include "encryption/key_checks.h"

#include <algorithm>
#include <boost/json.hpp>

#include "change.h"
#include "encryption/encryption_api.h"
#include "failure.h"
#include "json_view.h"

namespace greyctl::encryption {
namespace {

constexpr std::chrono::milliseconds kKeyCheckPoll{200};

bool is_checking(const boost::json::value& node) {
  return is_true(node, "key_check_pending");
}

// Finished checks are kept, because each request can start another.
void update_checking_nodes(const boost::json::value& later, boost::json::array* nodes) {
  for (const boost::json::value& report : array_field(later, "nodes")) {
    for (boost::json::value& node : *nodes) {
      if (is_checking(node) && field(node, "id") == field(report, "id")) node = report;
    }
  }
}

}  // namespace

void await_key_checks(Api& api, std::chrono::milliseconds limit, boost::json::value* status) {
  const boost::json::value* const listed = member(*status, "nodes");
  if (listed == nullptr || !listed->is_array()) return;
  boost::json::array& nodes = status->as_object()["nodes"].as_array();
  const auto deadline = std::chrono::steady_clock::now() + limit;
  while (std::ranges::any_of(nodes, is_checking) && std::chrono::steady_clock::now() < deadline) {
    api.wait(kKeyCheckPoll);
    try {
      update_checking_nodes(fetch_status(api), &nodes);
    } catch (const Failure&) {
      return;  // the caller reports the checks as incomplete
    }
  }
}

std::string restart_obstacle(Api& api, std::chrono::milliseconds limit) {
  boost::json::value status;
  try {
    status = parse_document(api.get("/v1/encryption?" + api.timeout_parameter()));
  } catch (const Failure& failure) {
    if (http_status_of(failure) == 404) return "";  // a release without encryption
    throw;
  }
  await_key_checks(api, limit, &status);
  std::string unknown;
  for (const boost::json::value& node : array_field(status, "nodes")) {
    const std::string subject = field(node, "id") + ": ";
    if (member(node, "key_problem") != nullptr) return subject + field(node, "key_problem");
    if (is_checking(node)) unknown = subject + kKeyCheckPending;
    if (field(node, "state") == "unknown") {
      unknown = subject + "the key check is incomplete: " + field(node, "error");
    }
  }
  return unknown;
}

}  // namespace greyctl::encryption
