#include <boost/json.hpp>
#include <chrono>

#include "change.h"
#include "context.h"
#include "encoding.h"
#include "json_view.h"
#include "read_file.h"
#include "verbs/recovery_plan_file.h"
#include "verbs/verbs.h"

namespace greyctl {
namespace {

namespace json = boost::json;

constexpr std::chrono::seconds kRecoveryStall{120};

json::value load_recovery_plan(const std::string& path) {
  const FileText file = read_file(path, kLargestPlanFile);
  const std::string name = escape_for_display(path);
  if (!file.error.empty()) throw Failure(kFailed, "cannot read " + name + ": " + file.error);
  json::error_code error;
  constexpr std::string_view kByteOrderMark = "\xEF\xBB\xBF";
  std::string_view text = file.text;
  if (text.starts_with(kByteOrderMark)) text.remove_prefix(kByteOrderMark.size());
  json::parser parser;
  const size_t offset = parser.write(text.data(), text.size(), error);
  std::string cause;
  if (error) {
    cause = " (invalid JSON: " + error.message() + " at byte offset " +
            std::to_string(file.text.size() - text.size() + offset) + ")";
  } else if (json::value plan = parser.release(); member(plan, "digest")) {
    return plan;
  }
  throw Failure(
      kFailed, name + " is not a recovery plan" + cause + "; create one with greyctl recover plan");
}

// The node holds each request until the recovery is done or the request's timeout expires.
std::string apply_until_done(Context& context, const HttpRequest& request) {
  json::array shown;
  auto changed_at = std::chrono::steady_clock::now();
  while (true) {
    std::string text = context.api().call(request).body;
    const json::value progress = parse_document(text);
    if (field(progress, "done") == "true") return text;
    const json::array& blockers = array_field(progress, "blockers");
    const auto now = std::chrono::steady_clock::now();
    if (blockers != shown) {
      for (const json::value& blocker : blockers) context.err() << display(blocker) << '\n';
      shown = blockers;
      changed_at = now;
    } else if (now - changed_at > kRecoveryStall) {
      throw Failure(kFailed, "recovery has stalled; fix the cause above and repeat the command");
    }
  }
}

int recover_apply(Context& context) {
  const auto digest = context.flag("confirm");
  if (!digest) {
    throw Failure(kUsage,
                  "recovery can lose acknowledged writes; pass --confirm with the digest that "
                  "greyctl recover plan printed");
  }
  const json::object body{{"plan", load_recovery_plan(context.values()[0])},
                          {"confirm", *digest},
                          {"accept_empty", context.has("accept-empty")}};
  if (!approve(context, {"apply the recovery plan", "recover/apply", body})) return kDone;
  const std::string text = apply_until_done(
      context, {.method = "POST",
                .target = "/v1/cluster/recover/apply?" + context.api().timeout_parameter(),
                .headers = {{"Content-Type", "application/json"}},
                .body = json::serialize(body)});
  if (context.json()) {
    context.print_verbatim(text);
    return kDone;
  }
  const json::value result = parse_document(text);
  context.out() << "The plan is applied. " << field(result, "report") << '\n';
  if (!array_field(result, "unavailable_shards").empty()) {
    context.out() << "Shards " << field(result, "unavailable_shards")
                  << " stay unavailable. To recreate them empty, repeat with --accept-empty.\n";
  }
  context.out() << "Add nodes with greyctl cluster add-member, check the data, then run greyctl "
                   "recover acknowledge.\n";
  return kDone;
}

}  // namespace

Command recover_apply_command() {
  return {
      .words = {"recover", "apply"},
      .arguments = "FILE",
      .min_arguments = 1,
      .max_arguments = 1,
      .summary = "Apply a recovery plan; writes that only the lost nodes had are lost",
      .details =
          "The lost nodes must never run again with their data: together they could elect a\n"
          "leader and serve as a second cluster. An outdated plan is refused. If the command is\n"
          "interrupted, repeat it on any survivor.",
      .flags = {{.name = "confirm", .value = "DIGEST", .help = "the digest of the plan"},
                {.name = "accept-empty",
                 .value = "",
                 .help = "recreate shards that have no replica left, without their keys"}},
      .examples = {{"greyctl recover apply plan.json --confirm 5f0c1e7a9b3d2c48",
                    "with the digest from recover plan"}},
      .run = recover_apply};
}

}  // namespace greyctl
