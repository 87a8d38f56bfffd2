#include <boost/json.hpp>

#include "context.h"
#include "encryption/commands.h"
#include "encryption/encryption_api.h"
#include "encryption/key_checks.h"
#include "encryption/rewrite_progress.h"
#include "json_view.h"
#include "snapshot_view.h"
#include "table.h"

namespace greyctl::encryption {
namespace {

constexpr std::chrono::seconds kStatusKeyCheckWait{5};

int show_status(Context& context) {
  boost::json::value status = fetch_status(context.api());
  await_key_checks(context.api(), kStatusKeyCheckWait, &status);
  const boost::json::array& nodes = array_field(status, "nodes");
  if (context.json()) {
    context.out() << status << '\n';
    return kDone;
  }
  context.out() << "Encryption at rest: " << field(status, "state") << "\n\n";
  Table table({"NODE", "STATE", "PROVIDER", "MASTER KEY", "ROTATED", "PLAINTEXT", "OLD KEYS",
               "ACTIVE KEY", "QUARANTINE", "UNKNOWN", "DATA KEYS"});
  std::string notes;
  bool needs_rewrite = false;
  for (const boost::json::value& node : nodes) {
    const auto size = [&node](const char* name) {
      return field(node, name).empty() ? "" : size_text(count_field(node, name));
    };
    const bool is_rewriting = is_true(node, "rewriting");
    table.add_row({field(node, "id"), field(node, "state") + (is_rewriting ? " (rewriting)" : ""),
                   field(node, "provider"), field(node, "master_key"), field(node, "rotated_at"),
                   size("plaintext_bytes"), size("old_key_bytes"), size("active_key_bytes"),
                   size("quarantine_bytes"), size("unknown_bytes"), field(node, "data_keys")});
    const std::string note = field(node, "error") + field(node, "obstacle");
    if (!note.empty()) notes += field(node, "id") + ": " + note + "\n";
    if (const std::string problem = field(node, "key_problem"); !problem.empty()) {
      notes += field(node, "id") + ": " + problem + "\n";
    }
    if (is_true(node, "key_check_pending")) {
      notes += field(node, "id") + ": " + kKeyCheckPending + "\n";
    }
    if (const std::string key = field(node, "pending_master_key"); !key.empty()) {
      notes += field(node, "id") + ": a rotation is pending, to master key " + key +
               "; run greyctl encryption rotate\n";
    }
    notes += old_keys_note(node);
    needs_rewrite = needs_rewrite || (bytes_to_rewrite(node) != 0 && !is_rewriting);
  }
  table.print(context.out(), context.colour());
  if (needs_rewrite) notes += "To put all data under the active keys: greyctl encryption rewrite\n";
  if (!notes.empty()) context.out() << '\n' << notes;
  return kDone;
}

}  // namespace

Command status_command() {
  return {.words = {"encryption", "status"},
          .arguments = "",
          .summary = "Show how much of each node's data is encrypted at rest",
          .details =
              "A node is encrypted if all its data is under its active data key, and partial if\n"
              "some is plaintext, under an old key, in the quarantine or in unknown files.\n"
              "Otherwise it is off, or unknown if it does not respond. Master keys are shown\n"
              "as fingerprints. A note says why a node still has old data keys.\n"
              "Each node also checks that it has the keys for a restart.\n"
              "The command needs no quorum, and exits 0 in any state.",
          .flags = {},
          .examples = {{"greyctl encryption status", "one line per member"},
                       {"greyctl encryption status -o json", "for scripts, which test \"state\""}},
          .run = show_status};
}

}  // namespace greyctl::encryption
