#include "command_line.h"

#include <boost/program_options.hpp>
#include <sstream>

namespace greyd {
namespace {

namespace options = boost::program_options;

constexpr char kArgument[] = "argument";  // what stands without a name; no option of its own

constexpr CommandOption kOptions[] = {
    {"config", "FILE", "configuration file"},
    {"check", nullptr,
     "validate the configuration and its plugins, then exit without changing anything"},
    {"check-plugins", nullptr,
     "run the node and log plugins that block an event loop (for plugin authors)"},
    {"offline", "VERB",
     "operate on a stopped node's data directory; used by greyctl fsck, repair and snapshot "
     "restore"},
    {"data-dir", "DIR", "data directory for --offline, instead of --config"},
    {"config-reference", nullptr, "print the configuration reference as Markdown"},
    {"version", nullptr, "print the version"},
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

}  // namespace

const char kUsage[] =
    "greyd --config FILE [--check | --check-plugins]\n"
    "       greyd --offline VERB (--config FILE | --data-dir DIR) [ARGUMENT...]";
const char kExample[] =
    "greyd --config /etc/grey/grey.yaml --check && greyd --config /etc/grey/grey.yaml";
const char kEnding[] =
    "SIGTERM or SIGINT starts a graceful shutdown; a second signal exits immediately.\n"
    "Exit status: 0 clean shutdown, 1 failure, 64 usage error, 65 corrupt data directory, 78 "
    "invalid\n"
    "configuration. Restarting does not fix 65 or 78. --offline uses greyctl's exit statuses.\n";

std::span<const CommandOption> command_options() {
  return kOptions;
}

CommandLine read_command_line(int argc, const char* const* argv) {
  using Action = CommandLine::Action;
  CommandLine command;
  options::options_description known = known_options();  // outlives what is parsed by it
  known.add_options()(kArgument, options::value<std::vector<std::string>>());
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
  } else if (given.count("offline")) {
    command.action = Action::offline;
  } else if (!command.offline.arguments.empty()) {
    command.error = "\"" + command.offline.arguments[0] + "\" is not an option";
  } else if (!command.offline.data_dir.empty()) {
    command.error = "--data-dir requires --offline; to run a node, set node.data_dir";
  } else if (command.config_file.empty()) {
    command.error = "--config FILE is missing";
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
