// The flags of kv import.
#ifndef GREY_CLI_IMPORT_IMPORT_OPTIONS_H_
#define GREY_CLI_IMPORT_IMPORT_OPTIONS_H_

#include <string>

#include "context.h"

namespace greyctl {

struct ImportOptions {
  // Throws Failure(kUsage) for flags that conflict.
  explicit ImportOptions(const Context& context);

  std::string prefix;       // Selects keys of the input.
  std::string destination;  // Replaces `prefix` in them.
  bool if_absent;
  bool replace;
  bool skip_invalid;
  bool rename_reserved;
  bool dry_run;
  bool needs_staging;  // A flag requires a staged import, whatever the input's format.
  // For backup restore, which asks before any write and refuses a prefix without keys.
  bool is_restore = false;
};

// For messages: "the prefix 'a/'".
std::string import_prefix_text(const std::string& prefix);

}  // namespace greyctl

#endif  // GREY_CLI_IMPORT_IMPORT_OPTIONS_H_
