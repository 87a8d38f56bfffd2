#include "greyctl.h"

#include <exception>

#include <boost/json.hpp>
#include "change.h"
#include "command_table.h"
#include "commit.h"
#include "completion.h"
#include "encoding.h"
#include "failure.h"
#include "grey/common/client_identity.h"
#include "help.h"
#include "import/redis_url.h"
#include "json_output.h"
#include "local_path.h"
#include "verbs/job.h"
#include "verbs/verbs.h"
#include "version.h"

namespace greyctl {
namespace {

int print_help(const Arguments& arguments, std::ostream& out) {
  if (arguments.command != nullptr) {
    print_command(out, *arguments.command);
  } else if (!arguments.group.empty()) {
    print_group(out, all_commands(), arguments.group);
  } else {
    print_overview(out, all_commands());
  }
  return kDone;
}

std::string failure_message(const Failure& failure, const Arguments& arguments) {
  std::string message = redact_redis_password(failure.what());
  if (arguments.flags.contains("local-token") && message.starts_with("the token is wrong")) {
    message =
        "the endpoint rejected the local token (401 unauthenticated), which is valid only on the "
        "node of this machine; pass that node's address with --endpoint";
  }
  return escape_controls(grey::redact_secrets(message, SIZE_MAX));
}

int run_command(Context& context) {
  if (context.command().has(kStartsJob)) wait_deadline(context);  // A dry run checks the flags too.
  try {
    return context.command().run(context);
  } catch (const Failure& failure) {
    if (!context.has("if-exists") || !is_missing_object(failure)) throw;
    if (!context.json()) context.out() << "There is nothing to remove.\n";
    context.set_changed(false);
    return kDone;
  }
}

// One command line, from its words to its result or error.
class Invocation {
 public:
  Invocation(const std::vector<std::string>& words, const Environment& environment)
      : words_(words),
        environment_(environment),
        wants_json_(asks_for_json(all_commands(), words)) {}

  int run() {
    try {
      read_error_stream();
      arguments_ = parse_arguments(all_commands(), words_);
      return arguments_.version || arguments_.help || !arguments_.command ? explain() : execute();
    } catch (const Failure& failure) {
      return report(failure);
    } catch (const std::exception& error) {
      return report(Failure(kFailed, error.what()));
    }
  }

 private:
  // Release 0.3.0 left standard output empty after a failure, and scripts rely on that.
  void read_error_stream() {
    const char* text = environment_.variable("GREY_JSON_ERRORS");
    const std::string_view stream = text == nullptr ? "" : text;
    if (stream.empty() || stream == "stdout") return;
    sends_json_errors_to_stderr_ = true;
    if (stream == "stderr" || !wants_json_) return;
    throw Failure(kUsage, "GREY_JSON_ERRORS must be stdout or stderr");
  }

  int explain() const {
    std::ostream& out = environment_.out;
    if (arguments_.version && wants_json_) {
      out << boost::json::object{{"version", std::string_view(kVersion)},
                                 {"commit", std::string_view(grey::kCommit)}}
          << '\n';
    } else if (arguments_.version) {
      out << "greyctl " << kVersion << " commit " << grey::kCommit << '\n';
    } else if (!arguments_.help) {
      print_help(arguments_, environment_.err);
      if (wants_json_) throw Failure(kUsage, "a command is missing");
      return kUsage;
    } else if (wants_json_) {
      out << describe_commands(all_commands(),
                               arguments_.command ? name_of(*arguments_.command) : arguments_.group)
          << '\n';
    } else {
      print_help(arguments_, out);
    }
    return kDone;
  }

  int execute() {
    const auto format = arguments_.flags.find("format");
    wants_json_ = format != arguments_.flags.end() && format->second.front() == "json";
    if (wants_json_) json_.emplace(environment_.out, arguments_.command);
    refuse_remote_paths(arguments_);
    const Environment redirected{environment_.in,
                                 json_ ? json_->stream() : environment_.out,
                                 environment_.err,
                                 environment_.out_is_terminal,
                                 environment_.variable,
                                 environment_.in_is_terminal,
                                 environment_.err_is_terminal};
    Context context(arguments_, redirected);
    const int exit_code = run_command(context);
    boost::json::object fields;
    if (const std::optional<bool> changed = context.changed())
      fields[context.is_dry_run() ? "would_change" : "changed"] = *changed;
    if (context.is_dry_run()) fields.insert({{"dry_run", true}, {"changed", false}});
    if (json_) json_->finish(fields);
    return exit_code;
  }

  int report(const Failure& failure) {
    const std::string message = failure_message(failure, arguments_);
    if (wants_json_ && !json_) json_.emplace(environment_.out, nullptr);
    const boost::json::object fields{{"error", error_json(failure, message)}};
    if (json_) json_->finish(sends_json_errors_to_stderr_ ? boost::json::object() : fields);
    environment_.out.flush();
    if (json_ && sends_json_errors_to_stderr_) JsonOutput(environment_.err, nullptr).finish(fields);
    environment_.err << "greyctl: " << message << '\n';
    return failure.exit_code();
  }

  const std::vector<std::string>& words_;
  const Environment& environment_;
  bool wants_json_;
  bool sends_json_errors_to_stderr_ = false;
  Arguments arguments_;
  std::optional<JsonOutput> json_;
};

}  // namespace

int run(const std::vector<std::string>& words, const Environment& environment) {
  if (!words.empty() && words[0] == "__complete") {
    for (const std::string& each :
         complete(all_commands(), {words.begin() + 1, words.end()}, environment)) {
      environment.out << each << '\n';
    }
    return kDone;
  }
  int exit_code = Invocation(words, environment).run();
  // A full disk or a broken device behind stdout must not look like success.
  if (!environment.out.flush() && exit_code == kDone) {
    environment.err << "greyctl: the output could not be written completely\n";
    exit_code = kFailed;
  }
  return exit_code;
}

}  // namespace greyctl
