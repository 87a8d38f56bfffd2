#include <boost/json.hpp>
#include <ctime>
#include <filesystem>
#include <sstream>

#include "context.h"
#include "encoding.h"
#include "json_view.h"
#include "read_file.h"
#include "replaced_file.h"
#include "table.h"
#include "verbs/recovery_plan_file.h"
#include "verbs/verbs.h"

namespace greyctl {
namespace {

namespace json = boost::json;

// 0 if the field is missing or null.
uint64_t plan_number(const json::value& group, const char* name) {
  const json::value* value = member(group, name);
  json::error_code ignored;
  return value ? value->to_number<uint64_t>(ignored) : 0;
}

std::string plan_time(uint64_t wall_ms) {
  const auto seconds = static_cast<std::time_t>(wall_ms / 1000);
  std::tm utc{};
  ::gmtime_r(&seconds, &utc);
  char text[48];
  const std::string whole(text, std::strftime(text, sizeof(text), "%Y-%m-%d %H:%M:%S", &utc));
  return whole + "." + std::to_string(1000 + wall_ms % 1000).substr(1) + " UTC";
}

std::string surviving_data(const json::value& group) {
  const bool is_lost = field(group, "action") == "recreate";
  const std::string split = field(group, "split");
  if (split == "unused") return "part of an unfinished split; see its parent";
  if (split == "reloaded") return "reloaded from its parent as of the split";
  if (split == "damaged") return "unusable; needs --accept-empty to be reloaded from its parent";
  if (split == "replaced") return "no replica is left; its new shards are complete";
  if (split == "incomplete") {
    return is_lost ? "no replica is left and its new shards lack keys; needs --accept-empty"
                   : "its split is unfinished and its parent is lost; keys may be missing";
  }
  if (is_lost) return "no replica is left; needs --accept-empty";
  std::string text = "completeness unknown";
  if (const uint64_t proven_ms = plan_number(group, "complete_until_ms")) {
    text = "complete up to " + plan_time(proven_ms);
  } else if (const uint64_t entry_ms = plan_number(group, "last_entry_ms")) {
    text += "; last entry at " + plan_time(entry_ms) + " (no proof)";
  }
  if (const uint64_t missing = plan_number(group, "missing_entries")) {
    const uint64_t last = plan_number(group, "last_index");
    text += "; entries " + std::to_string(last + 1) + " to " + std::to_string(last + missing) +
            " are lost";
  }
  return text;
}

void print_recovery_plan(Context& context, const json::value& plan) {
  Table table({"SHARD", "SOURCE", "LAST INDEX", "DATA"});
  for (const json::value& group : array_field(plan, "groups")) {
    const uint64_t number = plan_number(group, "group");
    table.add_row({number == 0 ? "control" : std::to_string(number - 1), field(group, "source"),
                   field(group, "last_index"), surviving_data(group)});
  }
  table.print(context.out(), context.colour());
  context.out() << '\n' << field(plan, "report") << '\n';
  for (const json::value& warning : array_field(plan, "warnings")) {
    context.out() << "Warning: " << display(warning) << '\n';
  }
  context.out() << "\nNothing was changed. ";
  if (const auto output = context.flag("output")) {
    context.out() << "Make sure that the lost nodes never run again, then run:\n"
                  << "  greyctl recover apply " << escape_for_display(*output) << " --confirm "
                  << field(plan, "digest") << '\n';
  } else {
    context.out() << "To apply this plan, first save it with --output FILE.\n";
  }
}

// The preceding step of a recovery writes a backup with the same flag.
void refuse_to_replace_other_file(const std::string& path) {
  std::error_code ignored;
  if (!std::filesystem::is_regular_file(path, ignored)) return;
  const FileText old = read_file(path, kLargestPlanFile);
  const bool is_plan =
      old.text.find("\"digest\"") != std::string::npos && old.text.find('\0') == std::string::npos;
  if (old.error.empty() && (is_plan || old.text.empty())) return;
  throw Failure(kFailed, escape_for_display(path) +
                             " exists and is not a recovery plan; choose another --output");
}

int recover_plan(Context& context) {
  json::array lost;
  std::istringstream ids(context.flag("lost").value_or("") + ",");
  for (std::string id; std::getline(ids >> std::ws, id, ',');) {
    if (id.empty()) throw Failure(kUsage, "name the lost nodes, as in --lost node-2,node-3");
    lost.emplace_back(id);
  }
  std::optional<ReplacedFile> file;
  if (const auto output = context.flag("output")) {
    if (output->empty() || *output == "-") {
      throw Failure(kUsage, "--output needs a file name; -o json prints the plan");
    }
    refuse_to_replace_other_file(*output);
    file.emplace(*output);
  }
  const HttpResponse response =
      context.api().call({.method = "POST",
                          .target = "/v1/cluster/recover/plan?" + context.api().timeout_parameter(),
                          .headers = {{"Content-Type", "application/json"}},
                          .body = json::serialize(json::object{{"lost", lost}})});
  const json::value plan = parse_document(response.body);
  if (file) {
    file->write(response.body);
    file->commit();
  }
  if (context.json()) {
    context.print_verbatim(response.body);
  } else {
    print_recovery_plan(context, plan);
  }
  return kDone;
}

}  // namespace

Command recover_plan_command() {
  return {
      .words = {"recover", "plan"},
      .arguments = "",
      .summary = "Plan the recovery from a lost quorum and show what may be missing",
      .details =
          "Changes nothing and needs no leader. Every member that is not named as lost must be\n"
          "running. If the lost nodes can be started with their data, do that instead: it loses\n"
          "nothing. Name a member that no survivor knows by its number, as in '#6'.",
      .flags = {{.name = "lost",
                 .value = "ID,ID",
                 .help = "the nodes that are permanently lost",
                 .choices = {.listed = &kMemberIds}},
                {.name = "output", .value = "FILE", .help = "save the plan for recover apply"}},
      .examples = {{"greyctl recover plan --lost node-2,node-3 --output plan.json",
                    "two of three nodes are lost"}},
      .run = recover_plan};
}

}  // namespace greyctl
