#include <algorithm>
#include <boost/json.hpp>

#include "change.h"
#include "encryption/commands.h"
#include "encryption/encryption_api.h"
#include "encryption/rotation_verdict.h"
#include "json_view.h"

namespace greyctl::encryption {
namespace {

// The node waits for up to two minutes for the members' key providers.
constexpr std::chrono::milliseconds kRotationTimeout = std::chrono::seconds(130);
constexpr char kRotationDescription[] = "rotate the encryption keys of all members";
constexpr char kAllowDifferentKeys[] = "allow-different-keys";

bool is_refused(const Context& context, const RotationVerdict& verdict) {
  return verdict.diverges() && !context.has(kAllowDifferentKeys);
}

Failure divergence_failure(const std::string& problem) {
  return {kFailed, problem +
                       ". Keep the old key, give all providers the same first key and run this "
                       "again, or use --" +
                       kAllowDifferentKeys};
}

boost::json::value fetch_preview(Api& api) {
  return parse_document(api.call(action_request(api, "rotate", true)).body);
}

// Throws if the rotation is refused.
void report_preview(Context& context, const boost::json::value& preview,
                    const RotationVerdict& verdict) {
  const boost::json::array& nodes = array_field(preview, "nodes");
  const bool would_change = !is_refused(context, verdict);
  if (context.json()) {
    boost::json::object document{{"dry_run", context.is_dry_run()},
                                 {"changed", false},
                                 {"would_change", would_change},
                                 {"description", kRotationDescription},
                                 {"nodes", nodes}};
    verdict.add_to(&document);
    context.out() << document << '\n';
  } else {
    if (would_change) print_dry_run(context, kRotationDescription, true);
    for (const boost::json::value& node : nodes) {
      const std::string change = is_true(node, "master_key_changed")
                                     ? "change from " + field(node, "previous_master_key") + " to "
                                     : "remain ";
      context.out() << field(node, "id") << ": master key would " << change
                    << field(node, "master_key") << '\n';
    }
    context.out() << '\n' << verdict.text();
  }
  if (would_change) return;
  throw divergence_failure(
      "members that share a master key would end with different ones, so nothing was changed");
}

// Refuses before any change. Afterwards the members would no longer share a key, and a script that
// repeats the command would see it succeed.
void refuse_divergence(Context& context, Api& api, const boost::json::value& status) {
  const boost::json::array& nodes = array_field(status, "nodes");
  // A rotation saves a node that has lost its key, which must not wait for the other providers.
  const bool is_urgent = std::ranges::any_of(
      nodes, [](const boost::json::value& node) { return member(node, "key_problem") != nullptr; });
  if (nodes.size() < 2 || is_urgent || context.has(kAllowDifferentKeys)) return;
  boost::json::value preview;
  try {
    preview = fetch_preview(api);
  } catch (const Failure& failure) {
    if (http_status_of(failure) == 0) throw;
    return;  // the rotation reports a denial, or the members that fail
  }
  const RotationVerdict verdict(status, preview, /*is_preview=*/true);
  if (verdict.diverges()) report_preview(context, preview, verdict);
}

std::string describe_rotation(const boost::json::value& node) {
  if (member(node, "error") != nullptr) return "failed: " + field(node, "error");
  if (!is_true(node, "master_key_changed")) {
    return "new data key; master key unchanged (" + field(node, "master_key") + ")";
  }
  return "new data key; master key changed from " + field(node, "previous_master_key") + " to " +
         field(node, "master_key");
}

int rotate_keys(Context& context) {
  // This also finds a responding endpoint within the usual timeout.
  const boost::json::value status = fetch_status(context.api());
  const auto api = context.api().clone(std::max(kRotationTimeout, context.api().timeout()));
  if (context.is_dry_run()) {
    const boost::json::value preview = fetch_preview(*api);
    report_preview(context, preview, RotationVerdict(status, preview, /*is_preview=*/true));
    return kDone;
  }
  refuse_divergence(context, *api, status);
  if (!approve(context, kRotationDescription, [] { return std::optional(true); })) return kDone;
  ActionResult result = act_on_members(*api, "rotate");
  note_change(context, result.document);
  const RotationVerdict verdict(status, result.document, /*is_preview=*/false);
  if (context.json()) {
    verdict.add_to(&result.document.as_object());
    context.out() << result.document << '\n';
  } else if (is_true(result.document, "changed")) {
    for (const boost::json::value& node : array_field(result.document, "nodes")) {
      context.out() << field(node, "id") << ": " << describe_rotation(node) << '\n';
    }
    context.out() << '\n'
                  << verdict.text()
                  << "Existing data stays under old data keys until: greyctl encryption rewrite\n";
  }
  if (result.failure) std::rethrow_exception(result.failure);
  if (!is_refused(context, verdict)) return kDone;
  throw divergence_failure("members that shared a master key now have different ones");
}

}  // namespace

Command rotate_command() {
  return {.words = {"encryption", "rotate"},
          .arguments = "",
          .summary = "Rotate the master and data keys on all members",
          .details =
              "Each member fetches its provider's keys, wraps its data keys with the first one\n"
              "and creates a new data key. To change the master key, put the new key before the\n"
              "old one on every node, run this, and remove the old key when the output says so.\n"
              "A node sees a new key in a systemd credential only after a restart.\n"
              "It waits up to 2m for the providers. It exits 1 unless all members have rotated,\n"
              "or if members that share a master key would end with different ones.\n"
              "It is safe to repeat. A dry run fetches the keys and shows their fingerprints.",
          .flags = {{.name = kAllowDifferentKeys,
                     .value = "",
                     .help = "let members change to different master keys"}},
          .examples = {{"greyctl encryption rotate --dry-run", "check every key provider"},
                       {"greyctl encryption rotate", "after adding a new master key"}},
          .run = rotate_keys};
}

}  // namespace greyctl::encryption
