#include <unistd.h>
#include <boost/json.hpp>
#include "child_process.h"
#include "context.h"
#include "encoding.h"
#include "failure.h"
#include "json_output.h"
#include "verbs/verbs.h"

namespace greyctl {
namespace {

int config_check(Context& context) {
  const std::string file = context.values().empty() ? context.config_path() : context.values()[0];
  const auto greyd = find_program("greyd", context.variable("PATH"));
  if (!greyd) {
    throw Failure(kFailed, "cannot find greyd next to greyctl or in PATH");
  }
  const std::vector<std::string> words = {"--config", file, "--check"};
  if (!context.json()) return run_program(*greyd, words) == 0 ? kDone : kFailed;
  boost::json::array messages;
  std::string text;
  const auto collect = [&](const std::string& line) {
    messages.emplace_back(escape_for_display(line));
    text += (text.empty() ? "" : "\n") + escape_for_display(line);
  };
  const bool is_valid =
      run_program(*greyd, words, STDIN_FILENO, collect, /*with_stderr=*/true) == 0;
  boost::json::object result{
      {"file", escape_for_display(file)}, {"valid", is_valid}, {"messages", messages}};
  if (!is_valid) result["error"] = error_json(Failure(kFailed, text), text);
  context.out() << result << '\n';
  if (!is_valid) context.err() << text << '\n';
  return is_valid ? kDone : kFailed;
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
              "GREY_CONFIG, then /etc/grey/grey.yaml. Exits 0 if the file is valid, 1 if not.\n"
              "It loads the plugins and tries the master key; root does so as the user grey.",
          .flags = {},
          .examples = {{"greyctl config check", "check the installed file"},
                       {"greyctl config check ./grey.yaml", "check a file before installing it"}},
          .run = config_check};
}

}  // namespace greyctl
