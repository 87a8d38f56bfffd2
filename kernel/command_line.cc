#include "command_line.h"

#include <boost/program_options.hpp>
#include <charconv>
#include <sstream>

namespace greyd {
namespace {

namespace options = boost::program_options;

constexpr char kArgument[] = "argument";  // what stands without a name; no option of its own

constexpr CommandOption kOptions[] = {
    {"config", "FILE", "configuration file"},
    {"check", nullptr,
     "validate the configuration, load its plugins and try the master key, then exit without "
     "changing anything; as root, check as the user grey"},
    {"check-plugins", nullptr,
     "run the node and log plugins that block an event loop (for plugin authors)"},
    {"reload", "PID",
     "make a running node reload its configuration and certificates, like SIGHUP, and wait for the "
     "result; used by systemctl reload"},
    {"dev", nullptr,
     "run one development node without a configuration file: HTTP on 127.0.0.1:8080, Redis on "
     "127.0.0.1:6379, and etcd on 127.0.0.1:2379 if that port is free"},
    {"port-offset", "N", "with --dev, add N to every port"},
    {"offline", "VERB",
     "operate on a stopped node's data directory; used by greyctl fsck, repair and snapshot "
     "restore"},
    {"data-dir", "DIR",
     "data directory for --dev (default: temporary), or for --offline instead of --config"},
    {"fingerprint", "FILE",
     "print the fingerprints of the master keys in FILE; used by greyctl encryption fingerprint"},
    {"config-reference", nullptr, "print the configuration reference as Markdown"},
    {"version", nullptr, "print the version and the commit"},
    {"help", nullptr, "print this help"}};

options::options_description known_options() {
  options::options_description known("Options", 100);
  for (const CommandOption& option : kOptions) {
    if (option.value) {
      known.add_options()(option.name, options::value<std::string>()->value_name(option.value),
                          option.help);
    } else {
      known.add_options()(option.name, option.help);
    }
  }
  return known;
}

std::string text_of(const options::variables_map& given, const char* name) {
  return given.count(name) ? given[name].as<std::string>() : std::string();
}

std::vector<std::string> arguments_of(const options::variables_map& given) {
  if (!given.count(kArgument)) return {};
  return given[kArgument].as<std::vector<std::string>>();
}

// Returns the usage error, or an empty string.
std::string read_dev_options(const options::variables_map& given, CommandLine* command) {
  constexpr uint16_t kMaxPortOffset = 55'000;  // keeps the highest port, 10080, in range
  for (const char* other : {"config", "check", "offline"}) {
    if (given.count(other)) return std::string("--dev cannot be combined with --") + other;
  }
  if (given.count(kArgument)) return "\"" + arguments_of(given)[0] + "\" is not an option";
  command->dev_data_dir = text_of(given, "data-dir");
  // An unset shell variable must not make the data temporary.
  if (given.count("data-dir") && command->dev_data_dir.empty()) return "--data-dir is empty";
  if (!given.count("port-offset")) return {};
  const std::string offset = text_of(given, "port-offset");
  const char* end = offset.data() + offset.size();
  const auto [rest, error] = std::from_chars(offset.data(), end, command->dev_port_offset);
  if (error == std::errc() && rest == end && command->dev_port_offset <= kMaxPortOffset) return {};
  return "--port-offset must be a number from 0 to " + std::to_string(kMaxPortOffset);
}

// Returns the usage error, or an empty string.
std::string read_reload_options(const options::variables_map& given, CommandLine* command) {
  if (given.size() > 1) return "--reload cannot be combined with other arguments";
  const std::string pid = text_of(given, "reload");
  const char* end = pid.data() + pid.size();
  const auto [rest, error] = std::from_chars(pid.data(), end, command->reload_pid);
  if (error == std::errc() && rest == end && command->reload_pid > 0) return {};
  return "--reload needs the process id of a running greyd";
}

}  // namespace

const char kUsage[] =
    "greyd --config FILE [--check | --check-plugins]\n"
    "       greyd --dev [--data-dir DIR] [--port-offset N]\n"
    "       greyd --reload PID\n"
    "       greyd --offline OPERATION (--config FILE | --data-dir DIR) [ARGUMENT...]";
const char kExample[] =
    "greyd --config /etc/grey/grey.yaml --check && greyd --config /etc/grey/grey.yaml";
const char kEnding[] =
    "SIGTERM or SIGINT starts a graceful shutdown; a second signal exits immediately.\n"
    "Exit status: 0 clean shutdown, 1 failure, 64 usage error, 65 corrupt data directory,\n"
    "70 blocked event loop, 78 invalid configuration. Restarting does not fix 65 or 78.\n"
    "--offline uses greyctl's exit statuses.\n";

std::span<const CommandOption> command_options() {
  return kOptions;
}

CommandLine read_command_line(int argc, const char* const* argv) {
  using Action = CommandLine::Action;
  CommandLine command;
  options::options_description known = known_options();  // outlives what is parsed by it
  known.add_options()(kArgument, options::value<std::vector<std::string>>());
  known.add_options()("probe", "");  // internal: the child process of a reload
  const auto unnamed = options::positional_options_description().add(kArgument, -1);
  options::variables_map given;
  try {
    const auto parsed = options::command_line_parser(argc, argv)
                            .options(known)
                            .positional(unnamed)
                            .style(options::command_line_style::default_style &
                                   ~options::command_line_style::allow_guessing)
                            .run();
    options::store(parsed, given);
  } catch (const options::error& error) {
    command.error = error.what();
    return command;
  }
  command.config_file = text_of(given, "config");
  command.check_plugins = given.count("check-plugins") != 0;
  command.offline = {text_of(given, "offline"), command.config_file, text_of(given, "data-dir"),
                     arguments_of(given)};
  if (given.count("help")) {
    command.action = Action::help;
  } else if (given.count("version")) {
    command.action = Action::version;
  } else if (given.count("config-reference")) {
    command.action = Action::config_reference;
  } else if (given.count("reload")) {
    command.error = read_reload_options(given, &command);
    if (command.error.empty()) command.action = Action::reload;
  } else if (given.count("fingerprint")) {
    command.key_file = text_of(given, "fingerprint");
    if (given.size() > 1) command.error = "--fingerprint cannot be combined with other arguments";
    if (command.error.empty()) command.action = Action::fingerprint;
  } else if (given.count("probe")) {
    command.action = Action::probe;
  } else if (given.count("dev")) {
    command.error = read_dev_options(given, &command);
    if (command.error.empty()) command.action = Action::dev;
  } else if (given.count("port-offset")) {
    command.error = "--port-offset requires --dev";
  } else if (given.count("offline")) {
    command.action = Action::offline;
  } else if (!command.offline.arguments.empty()) {
    command.error = "\"" + command.offline.arguments[0] + "\" is not an option";
  } else if (!command.offline.data_dir.empty()) {
    command.error = "--data-dir requires --dev or --offline; with --config, set node.data_dir";
  } else if (command.config_file.empty()) {
    command.error = "--config FILE is missing (to try Grey without one, use --dev)";
  } else {
    command.action = given.count("check") ? Action::check : Action::run;
  }
  return command;
}

std::string help_text() {
  std::ostringstream text;
  text << "greyd runs one node of a Grey Distributed cluster.\n\nUsage: " << kUsage << "\n\n"
       << known_options() << "\nExample:\n  " << kExample << "\n\n"
       << kEnding;
  return text.str();
}

}  // namespace greyd
