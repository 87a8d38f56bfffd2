#include "child_process.h"
#include "context.h"
#include "failure.h"
#include "verbs/verbs.h"

namespace greyctl {
namespace {

int config_check(Context& context) {
  const std::string file = context.values().empty() ? context.config_path() : context.values()[0];
  const auto greyd = find_program("greyd", context.variable("PATH"));
  if (!greyd) {
    throw Failure(kFailed, "cannot find greyd next to greyctl or in PATH");
  }
  return run_program(*greyd, {"--config", file, "--check"}) == 0 ? kDone : kFailed;
}

}  // namespace

Command config_check_command() {
  return {.words = {"config", "check"},
          .arguments = "[FILE]",
          .min_arguments = 0,
          .max_arguments = 1,
          .summary = "Validate a configuration file",
          .details =
              "Runs greyd --config FILE --check, which changes nothing. FILE defaults to\n"
              "GREY_CONFIG, then /etc/grey/grey.yaml. Exits 0 if the file is valid, 1 if not.",
          .flags = {},
          .examples = {{"greyctl config check", "check the installed file"},
                       {"greyctl config check ./grey.yaml", "check a file before installing it"}},
          .run = config_check};
}

}  // namespace greyctl
