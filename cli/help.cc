#include "help.h"

#include <algorithm>

namespace greyctl {
namespace {

std::string padded(const std::string& text, size_t width) {
  return text + std::string(width > text.size() ? width - text.size() : 1, ' ');
}

std::string heading_of(const Flag& flag) {
  std::string text = flag.letter ? std::string("-") + flag.letter + ", " : "    ";
  text += "--" + flag.name;
  return flag.value.empty() ? text : text + " " + flag.value;
}

void print_flags(std::ostream& out, const char* title, std::vector<Flag> flags) {
  // A flag without help is hidden.
  std::erase_if(flags, [](const Flag& flag) { return flag.help.empty(); });
  if (flags.empty()) return;
  size_t width = 0;
  for (const Flag& flag : flags) width = std::max(width, heading_of(flag).size() + 2);
  out << '\n' << title << ":\n";
  for (const Flag& flag : flags) {
    out << "  " << padded(heading_of(flag), width);
    for (const char c : flag.help) {
      out << c;
      if (c == '\n') out << std::string(width + 2, ' ');
    }
    out << '\n';
  }
}

void print_examples(std::ostream& out, const std::vector<Example>& examples) {
  out << "\nExamples:\n";
  for (const Example& example : examples) {
    out << "  # " << example.meaning << "\n  " << example.line << '\n';
  }
}

void print_summaries(std::ostream& out, const std::vector<const Command*>& commands) {
  size_t width = 0;
  for (const Command* command : commands) width = std::max(width, name_of(*command).size() + 2);
  for (const Command* command : commands) {
    out << "  " << padded(name_of(*command), width) << command->summary << '\n';
  }
}

}  // namespace

const char kExitCodes[] =
    "0 success, 1 failure (the error says if a write's outcome is unknown),\n"
    "2 usage error, 3 no endpoint responded, 4 not found or condition failed.\n"
    "fsck, repair, lock and elect use different codes; see their help.\n";

const std::vector<Flag>& common_flags() {
  static const std::vector<Flag> flags = {
      {.name = "endpoint",
       .value = "URL",
       .help = "node API URL, http://host:port or https://host:port; repeatable or\n"
               "comma-separated, tried in order (default: GREY_ENDPOINTS, then\n"
               "network.api_addr in GREY_CONFIG or /etc/grey/grey.yaml, then\n"
               "http://127.0.0.1:8080). A bare host:port uses https if\n"
               "--cacert, --cert or their variables are set",
       .repeatable = true},
      {.name = "cacert",
       .value = "FILE",
       .help = "CA bundle (PEM) used to verify the server's certificate\n"
               "(default: GREY_CACERT, then security.tls.ca_file)"},
      {.name = "cert",
       .value = "FILE",
       .help = "client certificate (PEM) for mutual TLS\n"
               "(default: GREY_CERT, then security.tls.cert_file)"},
      {.name = "key",
       .value = "FILE",
       .help = "private key for --cert (default: the --cert file if given,\n"
               "otherwise GREY_KEY, then security.tls.key_file)"},
      {.name = "token-file",
       .value = "FILE",
       .help = "file with the secret of an access token (default: the\n"
               "secret in GREY_TOKEN, then the file in GREY_TOKEN_FILE);\n"
               "it is read again when the cluster rejects the secret"},
      {.name = "local-token",
       .value = "",
       .help = "authenticate as admin with the token of the node on this\n"
               "machine, service_kv/admin.token in its node.data_dir"},
      {.name = "timeout",
       .value = "TIME",
       .help = "timeout per endpoint, such as 500ms (default: 5s)"},
      {.name = "format",
       .value = "FORMAT",
       .help = "table (default), or json for results and errors; with\n"
               "GREY_JSON_ERRORS=stderr, errors stay off standard output",
       .letter = 'o',
       .choices = {.words = {"table", "json"}}},
      {.name = "help", .value = "", .help = "print this help", .letter = 'h'},
      {.name = "version", .value = "", .help = "print the version"},
  };
  return flags;
}

void print_overview(std::ostream& out, const std::vector<Command>& commands) {
  out << "greyctl: command-line client for Grey Distributed\n\n"
         "Usage: greyctl COMMAND [ARGUMENTS] [FLAGS]\n";
  for (auto next = commands.begin(); next != commands.end();) {
    const std::string& task = next->task;
    std::vector<const Command*> members;
    for (; next != commands.end() && next->task == task; ++next) members.push_back(&*next);
    out << '\n' << task << ":\n";
    print_summaries(out, members);
  }
  print_flags(out, "Global flags (before or after the command)", common_flags());
  print_examples(out, {{"greyctl cluster status", "check cluster health"},
                       {"greyctl kv put --help", "show help for a command"}});
  out << "\nExit codes: " << kExitCodes;
}

void print_group(std::ostream& out, const std::vector<Command>& commands,
                 const std::string& group) {
  out << "Usage: greyctl " << group << " COMMAND [ARGUMENTS] [FLAGS]\n\nCommands:\n";
  std::vector<const Command*> members;
  std::vector<Example> examples;
  for (const Command& command : commands) {
    if (!is_in_group(command, group)) continue;
    members.push_back(&command);
    examples.push_back(command.examples.front());
  }
  print_summaries(out, members);
  print_examples(out, examples);
}

void print_command(std::ostream& out, const Command& command) {
  out << command.summary << "\n\nUsage: greyctl " << synopsis_of(command, "[FLAGS]") << '\n';
  if (!command.details.empty()) out << '\n' << command.details << '\n';
  print_flags(out, "Flags", command.flags);
  print_examples(out, command.examples);
  out << "\nGlobal flags (see greyctl --help):";
  for (const Flag& flag : common_flags()) {
    if (flag.name != "help" && flag.name != "version") out << " --" << flag.name;
  }
  out << '\n';
}

}  // namespace greyctl
