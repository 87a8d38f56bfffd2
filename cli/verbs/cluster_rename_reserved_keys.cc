#include <boost/json.hpp>
#include <string>
#include <vector>

#include "api_failure.h"
#include "change.h"
#include "context.h"
#include "encoding.h"
#include "etcd/keyspace_api.h"
#include "grey/common/reserved_keys.h"
#include "json_view.h"
#include "key_progress.h"
#include "verbs/verbs.h"

namespace greyctl {
namespace {

constexpr size_t kListedReservedKeys = 10;

struct ReservedKeyTally {
  uint64_t found = 0;
  uint64_t renamed = 0;
  boost::json::array examples;
  boost::json::array conflicts;
};

void keep_first_keys(const boost::json::array& keys, boost::json::array* kept) {
  for (const boost::json::value& key : keys) {
    if (key.is_string() && kept->size() < kListedReservedKeys) kept->push_back(key);
  }
}

// A leader of an older release does not know the action, and responds with its jobs.
boost::json::value request_renaming(Context& context, const boost::json::object& body) {
  const Failure too_old(kFailed, "renaming needs version 0.4.0 or later on every node");
  try {
    boost::json::value page = parse_document(
        context.api()
            .call_with_retries(keyspace_request(context, "POST", "reserved-keys", body))
            .body);
    if (member(page, "renamed") == nullptr) throw Failure(too_old);
    return page;
  } catch (const ResponseFailure& failure) {
    if (failure.status() == 404) throw Failure(too_old);
    throw;
  }
}

ReservedKeyTally visit_reserved_keys(Context& context, bool is_plan) {
  ReservedKeyTally tally;
  KeyProgress progress(context, is_plan ? "Found" : "Renamed");
  boost::json::object body{{"plan", is_plan}};
  for (;;) {
    const boost::json::value page = request_renaming(context, body);
    tally.found += count_field(page, "found");
    tally.renamed += count_field(page, "renamed");
    keep_first_keys(array_field(page, "sample"), &tally.examples);
    keep_first_keys(array_field(page, "conflicts"), &tally.conflicts);
    const boost::json::value* next = member(page, "next");
    if (next == nullptr) return tally;
    body["cursor"] = *next;
    progress.show(is_plan ? tally.found : tally.renamed, -1);
  }
}

std::string reserved_key_lines(const boost::json::array& keys) {
  std::string lines;
  for (const boost::json::value& key : keys) {
    lines += "\n  " + escape_for_display(std::string(key.get_string()));
  }
  return lines;
}

std::string renaming_text(uint64_t keys) {
  return keys_text(keys) + " from " + std::string(grey::kKeyspacesBegin) + " to " +
         std::string(grey::kRenamedKeysBegin);
}

void confirm_renaming(Context& context) {
  if (!may_ask(context)) return;
  const uint64_t found = visit_reserved_keys(context, true).found;
  if (found == 0) return;
  ask_to_confirm(context, "Rename " + renaming_text(found) + "?");
}

int cluster_rename_reserved_keys(Context& context) {
  const bool is_plan = context.has("dry-run");
  if (!is_plan) confirm_renaming(context);
  ReservedKeyTally tally;
  try {
    tally = visit_reserved_keys(context, is_plan);
  } catch (const Failure& failure) {
    if (is_plan || !failure.passes()) throw;
    throw Failure(failure.exit_code(),
                  without_no_change_claim(failure) + ". Run the command again to finish");
  }
  context.set_changed(tally.found != 0);
  if (context.json()) {
    context.out() << boost::json::serialize(boost::json::object{{"found", tally.found},
                                                                {"renamed", tally.renamed},
                                                                {"changed", tally.renamed != 0},
                                                                {"sample", tally.examples},
                                                                {"conflicts", tally.conflicts}});
  } else if (tally.found == 0) {
    context.out() << "No ordinary key begins with " << grey::kKeyspacesBegin;
  } else if (is_plan) {
    context.out() << "Would rename " << renaming_text(tally.found)
                  << ", including:" << reserved_key_lines(tally.examples);
  } else {
    context.out() << "Renamed " << renaming_text(tally.renamed);
  }
  context.out() << '\n';
  if (is_plan || tally.renamed == tally.found) return kDone;
  throw Failure(kFailed,
                "could not rename " + keys_text(tally.found - tally.renamed) +
                    ": the new name has a different value, or a client is writing the key. "
                    "Move the key that has the new name, or stop the client, and run the "
                    "command again:" +
                    reserved_key_lines(tally.conflicts));
}

}  // namespace

Command cluster_rename_reserved_keys_command() {
  return {
      .words = {"cluster", "rename-reserved-keys"},
      .arguments = "",
      .summary = "Move ordinary keys out of the prefix that the etcd API reserves",
      .details =
          "Versions before 0.3.0 accepted keys that begin with __keyspace__/{. They block\n"
          "cluster finalize, and are hidden if version 0.3.0 finalized the cluster.\n"
          "This command moves them to __renamed__/{ with their values and remaining TTLs.\n"
          "It leaves etcd keyspaces alone, never overwrites a key, and is safe to repeat.",
      .flags = {{.name = "dry-run", .value = "", .help = "count the keys and show some"},
                {.name = "yes", .value = "", .help = "do not ask for confirmation", .letter = 'y'}},
      .examples = {{"greyctl cluster rename-reserved-keys --dry-run", "look for such keys"},
                   {"greyctl cluster rename-reserved-keys --yes", "rename them from a script"}},
      .run = cluster_rename_reserved_keys};
}

}  // namespace greyctl
