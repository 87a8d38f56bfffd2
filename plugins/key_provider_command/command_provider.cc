#include "command_provider.h"

#include "child_process.h"
#include "environment.h"
#include "environment_file.h"
#include "exposure.h"
#include "grey/glue/master_keys.h"
#include "grey/glue/ref.h"
#include "grey/notices.h"
#include "redaction.h"

namespace grey::key_command {
namespace {

constexpr uint64_t kDefaultTimeoutNs = 30'000'000'000;
constexpr size_t kKeptStderrBytes = 4096;

std::string text_or_empty(ConfigView* config, const char* key) {
  const char* text = config->text(key);
  return text ? text : "";
}

}  // namespace

Status CommandProvider::start(ErrorText* error) noexcept {
  ConfigView* config = host()->config();
  command_.resize(config->count("command"));
  for (uint32_t i = 0; i < command_.size(); ++i) command_[i] = config->text_at("command", i);
  if (command_.empty() || command_[0].empty()) {
    set_error(error,
              "plugins.options.command.command is not set; list the program that prints the master "
              "key and its arguments, such as [/usr/local/bin/fetch-key, grey]");
    return make_status(StatusCode::invalid_argument);
  }
  return ok_status();
}

Status CommandProvider::fetch_keys(MasterKeyReceiver* receiver, ErrorText* error) noexcept {
  const std::string file = text_or_empty(host()->config(), "environment_file");
  const EnvironmentSources sources =
      process_sources(text_or_empty(host()->config(), "node.data_dir"));
  Variables variables =
      file.empty() ? inherited_environment(sources) : minimal_environment(sources);
  const Outcome reading = file.empty() ? Outcome{} : read_environment_file(file, &variables);
  report_exposure(find_exposure(command_, variables, file, sources));
  if (reading.code != StatusCode::ok) {
    set_error(error, reading.problem);
    return make_status(reading.code);
  }
  SecretBuffer out(kMaxKeyTextBytes + 1);
  SecretBuffer err(kKeptStderrBytes);
  const uint64_t timeout_ns = host()->config()->duration_ns("timeout", kDefaultTimeoutNs);
  Outcome outcome = run_child(command_, variables, host()->clock(), timeout_ns, out, err);
  if (outcome.code == StatusCode::ok) {
    const std::string problem = parse_master_keys(out.text(), receiver);
    if (problem.empty()) return ok_status();
    outcome = {StatusCode::invalid_argument, "printed invalid output (" + problem + ")"};
  }
  // Arguments may be tokens, also if they were put into the program's list item by mistake.
  const std::string program = redact_keys(command_[0].substr(0, command_[0].find(' ')));
  const std::string excerpt = stderr_excerpt(err.text());
  set_error(error, "the key command " + program + " " + outcome.problem +
                       (excerpt.empty() ? "" : ": " + excerpt));
  return make_status(outcome.code);
}

void CommandProvider::report_exposure(const std::string& problem) {
  if (problem == exposure_) return;
  exposure_ = problem;
  if (!problem.empty()) log_line(host(), LogLevel::warning, problem);
  if (const auto notices = query_interface<Notices>(host())) {
    notices->set("plugins.problem.command", NoticeKind::problem, problem.c_str());
  }
}

}  // namespace grey::key_command
