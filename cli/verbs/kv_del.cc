#include <boost/json/parse.hpp>

#include "api_failure.h"
#include "change.h"
#include "context.h"
#include "encoding.h"
#include "failure.h"
#include "json_view.h"
#include "key_progress.h"
#include "verbs/key_preview.h"
#include "verbs/kv_conditions.h"
#include "verbs/kv_range.h"
#include "verbs/verbs.h"

namespace greyctl {
namespace {

int delete_key(Context& context) {
  if (context.values().empty()) {
    throw Failure(kUsage, "an argument is missing; pass a KEY or --prefix TEXT");
  }
  const std::string target = kv_target(context.values()[0]);
  const auto headers = condition_headers(context);
  if (context.is_dry_run()) {
    rehearse_operation(context, "delete", context.values()[0]);
    check_key_conditions(context, context.values()[0], true);
    print_dry_run(context, "delete '" + context.values()[0] + "'", true);
    return kDone;
  }
  context.set_changed(true);
  Api& api = context.api();
  api.call({.method = "DELETE",
            .target = target + "?" + api.timeout_parameter(),
            .headers = headers,
            .body = ""},
           Missing::thing);
  return kDone;
}

std::string prefix_to_delete(const Context& context) {
  if (context.has("if-match")) throw Failure(kUsage, "--if-match applies only to a single key");
  std::string prefix = prefix_of(context).value_or("");
  if (prefix.empty() && !context.has("all")) {
    throw Failure(kUsage, "the prefix is missing or empty; to delete every key, pass --all");
  }
  if (!prefix.empty() && context.has("all")) {
    throw Failure(kUsage, "--all deletes every key and cannot be combined with a key or prefix");
  }
  return prefix;
}

// Returns false if there is nothing to delete. Throws Failure unless the user agrees.
bool confirm_deletion(Context& context, const std::string& prefix) {
  if (!context.in_is_terminal()) {
    throw Failure(kUsage,
                  "cannot ask for confirmation without a terminal; pass --yes to delete the keys, "
                  "or --dry-run to count them");
  }
  const uint64_t count = count_keys(context, "&prefix=" + percent_encode(prefix));
  if (count == 0) return false;
  context.err() << "Delete " << keys_text(count)
                << (prefix.empty() ? " (all keys)"
                                   : " with the prefix '" + escape_for_display(prefix) + "'")
                << "? [y/N] " << std::flush;
  std::string reply;
  std::getline(context.in(), reply);
  if (reply == "y" || reply == "Y" || reply == "yes") return true;
  throw Failure(kFailed, "cancelled; nothing was deleted");
}

struct DeleteTally {
  uint64_t keys = 0;
  bool is_lower_bound = false;  // A request had an unknown outcome.
  std::string cursor;
};

uint64_t deleted_before(const Failure& failure) {
  const auto* response = dynamic_cast<const ResponseFailure*>(&failure);
  if (response == nullptr) return 0;
  boost::json::error_code error;
  const boost::json::value step = boost::json::parse(response->body(), error);
  return member(step, "deleted") == nullptr ? 0 : count_field(step, "deleted");
}

// Returns whether keys may remain. A transient failure after progress is not thrown, so that the
// next request gets a new retry period.
bool delete_step(Api& api, const std::string& prefix_target, DeleteTally& tally) {
  const std::string target =
      prefix_target + (tally.cursor.empty() ? "" : "&cursor=" + percent_encode(tally.cursor));
  try {
    const boost::json::value step = parse_document(
        api.call({.method = "DELETE", .target = target, .headers = {}, .body = ""}).body);
    if (member(step, "next") != nullptr) tally.cursor = field(step, "next");
    tally.keys += count_field(step, "deleted");
    return is_true(step, "more");
  } catch (const Failure& failure) {
    // Nodes before version 0.5.0 reject a cursor.
    const auto* refusal = dynamic_cast<const ResponseFailure*>(&failure);
    if (refusal != nullptr && refusal->status() == 400 && !tally.cursor.empty()) {
      tally.cursor.clear();
      return true;
    }
    const uint64_t deleted = deleted_before(failure);
    tally.keys += deleted;
    tally.is_lower_bound = tally.is_lower_bound || failure.is_uncertain();
    if (deleted == 0 || !failure.passes()) throw;
    return true;
  }
}

DeleteTally delete_in_steps(Context& context, const std::string& prefix) {
  Api& api = context.api();
  const std::string target = "/v1/kv?prefix=" + percent_encode(prefix) +
                             (prefix.empty() ? "&all=true&" : "&") + api.timeout_parameter();
  KeyProgress progress(context, "Deleted");
  DeleteTally tally;
  try {
    for (bool more = true; more; progress.show(tally.keys)) {
      api.retry([&] { more = delete_step(api, target, tally); });
    }
  } catch (const Failure& failure) {
    if (tally.keys == 0) throw;
    throw Failure(kFailed, "stopped after deleting at least " + keys_text(tally.keys) +
                               "; the last request failed: " + without_no_change_claim(failure));
  }
  return tally;
}

int delete_prefix(Context& context) {
  const std::string prefix = prefix_to_delete(context);
  const bool is_dry_run = context.has("dry-run");
  DeleteTally tally;
  if (is_dry_run) {
    tally.keys = count_keys(context, "&prefix=" + percent_encode(prefix));
  } else if (context.has("yes") || confirm_deletion(context, prefix)) {
    tally = delete_in_steps(context, prefix);
  }
  context.set_changed(tally.keys != 0 || tally.is_lower_bound);
  if (context.json()) {
    context.out() << (is_dry_run ? "{\"would_delete\":" : "{\"deleted\":") << tally.keys
                  << (tally.is_lower_bound ? ",\"lower_bound\":true}\n" : "}\n");
  } else {
    context.out() << (is_dry_run ? "Would delete " : "Deleted ")
                  << (tally.is_lower_bound ? "at least " : "") << keys_text(tally.keys) << '\n';
  }
  return kDone;
}

int kv_del(Context& context) {
  const bool is_bulk = context.has("prefix") || context.has("recurse") || context.has("all");
  return is_bulk ? delete_prefix(context) : delete_key(context);
}

}  // namespace

Command kv_del_command() {
  return {
      .words = {"kv", "del"},
      .arguments = "[KEY]",
      .min_arguments = 0,
      .max_arguments = 1,
      .summary = "Delete a key, or all keys with a prefix",
      .details =
          "For one key it prints nothing, and exits 4 if the key does not exist or the\n"
          "condition fails. For a prefix it asks for confirmation, which requires a\n"
          "terminal or --yes, and prints the number of deleted keys. Deleting a prefix is\n"
          "not atomic; if it is interrupted, run it again. If a request had an unknown\n"
          "outcome, the number is a lower bound: \"at least N\", or \"lower_bound\" in JSON.",
      .flags = {if_match_flag(),
                {.name = "prefix", .value = "TEXT", .help = "delete all keys with this prefix"},
                {.name = "recurse", .value = "", .help = "treat KEY as a prefix"},
                {.name = "all", .value = "", .help = "delete every key (the empty prefix)"},
                {.name = "dry-run",
                 .value = "",
                 .help = "only check the key, or count the keys to be deleted"},
                {.name = "yes", .value = "", .help = "do not ask for confirmation", .letter = 'y'}},
      .examples = {{"greyctl kv del config/limits", "delete a key"},
                   {"greyctl kv del config/limits --if-match 42",
                    "only if it is still revision 42"},
                   {"greyctl kv del --prefix session/ --dry-run", "count what would be deleted"},
                   {"greyctl kv del --prefix session/ --yes", "delete a prefix from a script"}},
      .run = kv_del};
}

}  // namespace greyctl
