#include "import/import_options.h"

#include "encoding.h"
#include "failure.h"
#include "grey/common/reserved_keys.h"

namespace greyctl {

ImportOptions::ImportOptions(const Context& context)
    : prefix(context.flag("prefix").value_or("")),
      destination(context.flag("into").value_or(prefix)),
      if_absent(context.has("if-absent")),
      replace(context.has("replace")),
      skip_invalid(context.has("skip-invalid")),
      rename_reserved(context.has("rename-reserved")),
      dry_run(context.has("dry-run")),
      needs_staging(context.has("prefix") || context.has("into") || if_absent || replace) {
  if (rename_reserved && grey::is_keyspace_key(destination)) {
    destination = grey::renamed_key(destination);
  }
  if (!replace) return;
  if (prefix.empty()) {
    throw Failure(kUsage, "--replace deletes keys, so it needs a --prefix that is not empty");
  }
  if (if_absent) throw Failure(kUsage, "--replace and --if-absent are mutually exclusive");
  if (skip_invalid) {
    throw Failure(kUsage,
                  "--replace would delete the keys of skipped records; omit --skip-invalid");
  }
  if (prefix != destination && prefix.starts_with(destination)) {
    throw Failure(kUsage, "--into contains " + import_prefix_text(prefix) +
                              ", so --replace would delete the original keys; choose another "
                              "--into, or omit --replace");
  }
}

std::string import_prefix_text(const std::string& prefix) {
  return "the prefix '" + escape_for_display(prefix) + "'";
}

}  // namespace greyctl
