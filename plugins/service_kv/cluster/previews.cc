#include "cluster/previews.h"

#include <boost/json.hpp>
#include <utility>

namespace grey::kv {
namespace {

constexpr std::string_view kPreviewPrefix = "preview/";

}  // namespace

bool is_preview(const VerbRequest& request) {
  return request.name.starts_with(kPreviewPrefix);
}

std::string_view action_name(std::string_view name) {
  return name.substr(name.starts_with(kPreviewPrefix) ? kPreviewPrefix.size() : 0);
}

void add_preview(AdminTable* actions, const std::string& name, decltype(AdminOperation::run) run) {
  AdminOperation preview = actions->at(name);
  // These kinds have the same need for a quorum, but audit only denials.
  preview.kind = preview.kind == AdminKind::recovery ? AdminKind::report : AdminKind::data;
  if (run) preview.run = std::move(run);
  actions->emplace(std::string(kPreviewPrefix) + name, std::move(preview));
}

Document preview_document(bool would_change, const std::vector<std::string>& warnings) {
  const boost::json::object out{{"would_change", would_change},
                                {"warnings", boost::json::array(warnings.begin(), warnings.end())}};
  return {200, boost::json::serialize(out)};
}

}  // namespace grey::kv
