#include "etcd/keyspace_api.h"

#include <algorithm>
#include <boost/json/serialize.hpp>

#include "api_failure.h"
#include "encoding.h"
#include "grey/common/keyspace_names.h"
#include "json_view.h"
#include "key_progress.h"

namespace greyctl {

std::string checked_keyspace_name(const std::string& name) {
  if (grey::is_keyspace_name(name)) return name;
  throw Failure(
      kUsage, std::string(grey::kKeyspaceNameRule) + ", unlike '" + escape_for_display(name) + "'");
}

HttpRequest keyspace_request(Context& context, const char* method, const std::string& path,
                             const boost::json::object& body) {
  HttpRequest request{.method = method,
                      .target = "/v1/cluster/" + path + "?" + context.api().timeout_parameter(),
                      .headers = {{"Accept", "application/json"}},
                      .body = ""};
  if (request.method == "POST") {
    request.headers["Content-Type"] = "application/json";
    request.body = boost::json::serialize(body);
  }
  return request;
}

std::string list_keyspaces(Context& context) {
  try {
    return context.api().call(keyspace_request(context, "GET", "keyspaces")).body;
  } catch (const ResponseFailure& failure) {
    if (failure.status() != 404) throw;
    throw Failure(kFailed,
                  "the endpoint has no /v1/cluster/keyspaces (404); it may run a release without "
                  "the etcd API");
  }
}

// The cluster finishes a deletion that has begun, so this only waits.
void delete_keyspace(Context& context, const std::string& name) {
  constexpr std::chrono::milliseconds kDeletionPoll{500};
  const HttpRequest request = keyspace_request(context, "DELETE", "keyspaces/" + name);
  bool is_done = is_true(parse_document(context.api().call(request, Missing::thing).body), "done");
  ProgressLine progress(context);
  while (!is_done) {
    progress.show("Deleting the keys of " + name, -1);
    context.api().wait(kDeletionPoll);
    boost::json::value document;
    context.api().retry([&] { document = parse_document(list_keyspaces(context)); });
    is_done = std::ranges::none_of(array_field(document, "keyspaces"), [&name](const auto& each) {
      return field(each, "name") == name && field(each, "state") == "deleting";
    });
  }
}

}  // namespace greyctl
