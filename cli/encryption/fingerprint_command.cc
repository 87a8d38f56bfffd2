#include <unistd.h>

#include <boost/json.hpp>

#include "child_process.h"
#include "context.h"
#include "encryption/commands.h"
#include "failure.h"

namespace greyctl::encryption {
namespace {

// greyd reads the file, so that it is parsed exactly as at a start.
int print_fingerprints(Context& context) {
  const auto greyd = find_program("greyd", context.variable("PATH"));
  if (!greyd) throw Failure(kFailed, "cannot find greyd next to greyctl or in PATH");
  std::vector<std::string> lines;
  const int status = run_program(
      *greyd, {"--fingerprint=" + context.values().front()}, STDIN_FILENO,
      [&](const std::string& line) { lines.push_back(line); }, /*with_stderr=*/true);
  if (status != 0) throw Failure(kFailed, lines.empty() ? *greyd + " failed" : lines.back());
  if (context.json()) {
    const boost::json::array fingerprints(lines.begin(), lines.end());
    context.out() << boost::json::object{{"fingerprints", fingerprints}} << '\n';
  } else {
    for (const std::string& line : lines) context.out() << line << '\n';
  }
  return kDone;
}

}  // namespace

Command fingerprint_command() {
  return {.words = {"encryption", "fingerprint"},
          .arguments = "FILE",
          .min_arguments = 1,
          .max_arguments = 1,
          .summary = "Print the fingerprints of the master keys in a file",
          .details =
              "Prints one line per key, in the order of the file. Compare them with greyctl\n"
              "encryption status to verify a saved copy, or before you remove a key. FILE can\n"
              "be - for standard input. It needs greyd installed, but no running node.",
          .flags = {},
          .examples = {{"greyctl encryption fingerprint /etc/grey/master.key",
                        "identify each key in the file"}},
          .run = print_fingerprints};
}

}  // namespace greyctl::encryption
