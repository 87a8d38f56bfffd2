#include "completion.h"
#include "verbs/verbs.h"

namespace greyctl {
namespace {

int print_completion_script(Context& context) {
  const std::string_view script = completion_script(context.values()[0]);
  if (script.empty()) throw Failure(kUsage, "the shell must be bash, zsh or fish");
  context.out() << script;
  return kDone;
}

}  // namespace

Command completion_command() {
  return {.words = {"completion"},
          .arguments = "bash|zsh|fish",
          .min_arguments = 1,
          .max_arguments = 1,
          .choices = {.words = {"bash", "zsh", "fish"}},
          .summary = "Print the completion script for a shell",
          .details =
              "The packages install these scripts. They complete commands, flags and values.\n"
              "Names of members, roles, tokens and other objects come from the cluster.",
          .flags = {},
          .examples = {{"source <(greyctl completion bash)", "enable completion in this shell"}},
          .run = print_completion_script};
}

}  // namespace greyctl
