#include <boost/json.hpp>
#include <chrono>
#include <thread>

#include "context.h"
#include "duration.h"
#include "failure.h"
#include "json_view.h"
#include "table.h"
#include "verbs/estimates.h"
#include "verbs/verbs.h"

namespace greyctl {
namespace {

constexpr char kStatusPath[] = "/v1/cluster/status";

std::string or_dash(const std::string& text) {
  return text.empty() ? "-" : text;
}

std::string shards_summary(const boost::json::value* shards) {
  if (shards == nullptr || !shards->is_object()) return "";
  return or_dash(field(*shards, "total")) + " total, " + or_dash(field(*shards, "with_leader")) +
         " with a leader, " + or_dash(field(*shards, "under_replicated")) + " under-replicated";
}

// A problem is a sentence, or an object that holds one.
std::string problem_text(const boost::json::value& problem) {
  const std::string message = field(problem, "message");
  return message.empty() ? display(problem) : message;
}

// One line for each repository that a backup agent has reported.
void add_restore_points(const boost::json::value& status, FieldList* list) {
  const boost::json::value* backups = member(status, "backups");
  if (backups == nullptr || !backups->is_array()) return;
  for (const boost::json::value& backup : backups->get_array()) {
    std::string text = "none";
    if (const auto* age = member(backup, "age_ms"); age != nullptr && age->is_int64()) {
      text = time_field(backup, "newest_ms") + " (" +
             duration_text(std::chrono::milliseconds(age->get_int64())) + " old)";
    }
    list->add("Restore point",
              text + " in " + field(backup, "repository") + ", name " + field(backup, "name"),
              is_true(backup, "overdue") ? Style::warning : Style::plain);
  }
}

// People ask right after they have started the last node, when its cluster needs another moment.
// So the status of a node without a cluster is asked for again, this long at most.
constexpr std::chrono::seconds kFormingTime{5};
constexpr std::chrono::milliseconds kBetweenQuestions{100};

boost::json::value status_once_formed(Api& api) {
  const auto end = std::chrono::steady_clock::now() + kFormingTime;
  boost::json::value document = parse_document(api.get(kStatusPath));
  if (field(document, "state") != "unavailable" || !field(document, "cluster_id").empty()) {
    return document;
  }
  while (field(document, "state") != "healthy" && std::chrono::steady_clock::now() < end) {
    std::this_thread::sleep_for(kBetweenQuestions);
    document = parse_document(api.get(kStatusPath));
  }
  return document;
}

int cluster_status(Context& context) {
  if (context.json()) {
    context.print_verbatim(context.api().get(kStatusPath));
    return kDone;
  }
  const boost::json::value document = status_once_formed(context.api());
  if (member(document, "state") == nullptr) {
    throw Failure(kFailed, "the response has no 'state'; is it a Grey API?");
  }
  const std::string state = field(document, "state");
  const boost::json::value* problems = member(document, "problems");
  FieldList list;
  list.add("State", state, style_of_state(state));
  list.add("Leader", field(document, "leader"));
  list.add("Term", field(document, "term"));
  list.add("Version", field(document, "version"));
  list.add("Members", field(document, "members"));
  list.add("Fault tolerance", field(document, "fault_tolerance"));
  list.add("Shards", shards_summary(member(document, "shards")));
  list.add("Keys", estimated_keys(document));
  list.add("Size", estimated_size(document));
  add_restore_points(document, &list);
  list.add("Cluster id", field(document, "cluster_id"));
  list.add("As of", time_field(document, "as_of_ms"));
  if (problems == nullptr || !problems->is_array()) {
    list.add("Problems", "");
  } else if (problems->get_array().empty()) {
    list.add("Problems", "none");
  } else {
    for (const auto& problem : problems->get_array()) {
      list.add("Problem", problem_text(problem), Style::warning);
    }
  }
  if (const auto* notices = member(document, "notices"); notices && notices->is_array()) {
    for (const auto& notice : notices->get_array()) list.add("Notice", problem_text(notice));
  }
  list.print(context.out(), context.colour());
  return kDone;
}

}  // namespace

Command cluster_status_command() {
  return {.words = {"cluster", "status"},
          .arguments = "",
          .summary = "Show the cluster's state, leader and problems",
          .details =
              "Exits 0 if the status could be read, even if the cluster is unhealthy. Waits up\n"
              "to 5 seconds for a bootstrapping cluster, except with -o json. Keys and Size are\n"
              "estimates for one copy of the data; greyctl kv count is exact.",
          .flags = {},
          .examples = {{"greyctl cluster status", "query the local node"},
                       {"set -o pipefail; greyctl cluster status -o json | jq -r .state",
                        "the state, for a script"}},
          .run = cluster_status};
}

}  // namespace greyctl
