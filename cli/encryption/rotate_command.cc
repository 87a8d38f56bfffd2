#include <algorithm>
#include <boost/json.hpp>
#include <set>

#include "change.h"
#include "encryption/commands.h"
#include "encryption/encryption_api.h"
#include "json_view.h"

namespace greyctl::encryption {
namespace {

// The node waits for up to two minutes for the members' key providers.
constexpr std::chrono::milliseconds kRotationTimeout = std::chrono::seconds(130);
constexpr char kRotationDescription[] = "rotate the encryption keys of all members";

void print_rotation_preview(Context& context, const boost::json::value& result) {
  const boost::json::array& nodes = array_field(result, "nodes");
  if (context.json()) {
    context.out() << boost::json::object{{"dry_run", true},
                                         {"changed", false},
                                         {"would_change", true},
                                         {"description", kRotationDescription},
                                         {"nodes", nodes}}
                  << '\n';
    return;
  }
  print_dry_run(context, kRotationDescription, true);
  for (const boost::json::value& node : nodes) {
    const std::string change = is_true(node, "master_key_changed")
                                   ? "change from " + field(node, "previous_master_key") + " to "
                                   : "remain ";
    context.out() << field(node, "id") << ": master key would " << change
                  << field(node, "master_key") << '\n';
  }
}

int rotate_keys(Context& context) {
  fetch_status(context.api());  // finds a responding endpoint within the usual timeout
  const auto api = context.api().clone(std::max(kRotationTimeout, context.api().timeout()));
  if (context.is_dry_run()) {
    print_rotation_preview(context,
                           parse_document(api->call(action_request(*api, "rotate", true)).body));
    return kDone;
  }
  if (!approve(context, kRotationDescription, [] { return std::optional(true); })) return kDone;
  const ActionResult result = act_on_members(*api, "rotate");
  note_change(context, result.document);
  if (context.json()) {
    context.out() << result.document << '\n';
  } else if (is_true(result.document, "changed")) {
    context.out() << describe_rotation(result.document);
  }
  if (result.failure) std::rethrow_exception(result.failure);
  return kDone;
}

}  // namespace

std::string describe_rotation(const boost::json::value& result) {
  const boost::json::array& nodes = array_field(result, "nodes");
  std::string text;
  std::set<std::string> master_keys;
  size_t changed = 0;
  bool has_failure = false;
  for (const boost::json::value& node : nodes) {
    const std::string master_key = field(node, "master_key");
    master_keys.insert(master_key);
    text += field(node, "id") + ": ";
    if (member(node, "error") != nullptr) {
      has_failure = true;
      text += "failed: " + field(node, "error");
    } else if (is_true(node, "master_key_changed")) {
      ++changed;
      text += "new data key; master key changed from " + field(node, "previous_master_key") +
              " to " + master_key;
    } else {
      text += "new data key; master key unchanged (" + master_key + ")";
    }
    text += '\n';
  }
  if (has_failure) return text + "\nKeep both master keys until this succeeds on all members.\n";
  // A provider that lags can give one member the key that another has just replaced.
  const bool uses_old_key = std::ranges::any_of(nodes, [&](const boost::json::value& node) {
    return master_keys.contains(field(node, "previous_master_key"));
  });
  if ((changed != nodes.size() || uses_old_key) && master_keys.size() > 1) {
    text +=
        "\nThe members use different master keys. Keep the old one until each provider\n"
        "returns the new one first, and this command has run again.\n";
  } else if (changed == 0) {
    text +=
        "\nNo master key changed, and no member needs an earlier one. To change it, have the\n"
        "providers return the new key first and the current one second, then run this again.\n";
  } else {
    text +=
        "\nThe old master key may now be removed from the providers. Earlier copies of a\n"
        "data directory still need it.\n";
  }
  return text + "Existing data stays under old data keys until: greyctl encryption rewrite\n";
}

Command rotate_command() {
  return {.words = {"encryption", "rotate"},
          .arguments = "",
          .summary = "Rotate the master and data keys on all members",
          .details =
              "Each member fetches its provider's keys, wraps its data keys with the first one\n"
              "and creates a new data key. To change the master key, put the new key before the\n"
              "old one on every node, run this, and remove the old key when the output says so.\n"
              "It waits up to 2m for the providers, and exits 1 unless all members have rotated.\n"
              "It is safe to repeat. A dry run fetches the keys and shows their fingerprints.",
          .flags = {},
          .examples = {{"greyctl encryption rotate --dry-run", "check every key provider"},
                       {"greyctl encryption rotate", "after adding a new master key"}},
          .run = rotate_keys};
}

}  // namespace greyctl::encryption
