#include "greyd_run.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <csignal>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <functional>
#include <sstream>
#include <thread>
#include <vector>

namespace grey::testkit {
namespace {

using std::chrono::steady_clock;

bool wait_until(const std::function<bool()>& done, uint64_t limit_ms, uint64_t interval_ms = 10) {
  const auto end = steady_clock::now() + std::chrono::milliseconds(limit_ms);
  while (!done()) {
    if (steady_clock::now() > end) return false;
    std::this_thread::sleep_for(std::chrono::milliseconds(interval_ms));
  }
  return true;
}

std::string find_program(const std::string& name) {
  const auto own = std::filesystem::read_symlink("/proc/self/exe").parent_path();
  for (const auto& folder : {own, own / "../../bin"}) {
    if (std::filesystem::exists(folder / name)) return folder / name;
  }
  return name;
}

// Distinct loopback addresses to listen on: each probe stays bound until all are chosen. Another
// process may take one first, which greyd reports.
std::vector<std::string> free_addresses(size_t count) {
  std::vector<std::string> addresses;
  std::vector<int> probes;
  while (addresses.size() < count) {
    const int fd = probes.emplace_back(::socket(AF_INET, SOCK_STREAM, 0));
    sockaddr_in own{};
    own.sin_family = AF_INET;
    own.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof(own);
    (void)::bind(fd, reinterpret_cast<sockaddr*>(&own), size);
    (void)::getsockname(fd, reinterpret_cast<sockaddr*>(&own), &size);
    addresses.push_back("127.0.0.1:" + std::to_string(ntohs(own.sin_port)));
  }
  for (const int fd : probes) ::close(fd);
  return addresses;
}

std::string quoted(const std::string& text) {
  std::string out = "'";
  for (const char c : text) out.append(c == '\'' ? 2 : 1, c);
  return out + "'";
}

}  // namespace

bool has_option(const Job& job, std::string_view name, std::string_view type) {
  const PluginDescriptor& descriptor = *job.plugin.descriptor;
  return std::any_of(descriptor.options, descriptor.options + descriptor.option_count,
                     [&](const OptionDescriptor& option) {
                       return option.name == name &&
                              std::string_view(option.type).starts_with(type);
                     });
}

std::string create_tls_config(const Job& job, const std::string& client) {
  const std::string program = find_program("greyctl");
  const pid_t child = ::fork();
  if (child == 0) {
    ::dup2(::open("/dev/null", O_WRONLY), STDOUT_FILENO);
    ::execlp(program.c_str(), "greyctl", "certs", "create", "check,127.0.0.1", "--client",
             client.c_str(), "--output", job.folder.c_str(), nullptr);
    ::_exit(127);
  }
  int status = 0;
  if (child < 0 || ::waitpid(child, &status, 0) != child || status != 0) {
    job.notes->skip("greyctl certs create failed");
  }
  const auto file = [&](const char* name) { return quoted(job.folder + "/" + name); };
  return "security: {tls: {enabled: true, plaintext: accept, client_auth: request, cert_file: " +
         file("check.crt") + ", key_file: " + file("check.key") + ", ca_file: " + file("ca.crt") +
         "}}\n";
}

GreydRun::GreydRun(const Job& job, GreydSetup setup)
    : job_(job), setup_(std::move(setup)), log_file_(job.folder + "/greyd.log") {
  job_.notes->asks("starting greyd with the plugin");
  std::filesystem::remove(log_file_);  // of the run before
  start(write_config());
  const bool ready = wait_until(
      [this] {
        expect_alive();
        return !said("] started").empty() && !said("] serving ").empty();
      },
      job_.patience_ms);
  if (!ready) job_.notes->wrong("greyd did not become ready; last log line: " + last_words());
  address_ = find_address();
}

bool GreydRun::adds_http() const {
  if (std::string_view(job_.plugin.descriptor->kind) != "api") return false;
  return setup_.with_http && std::string_view(job_.plugin.descriptor->name) != "http";
}

std::string GreydRun::find_address() const {
  const std::string kind = job_.plugin.descriptor->kind;
  const std::string words = kind == "api" ? "clients are served on " : "metrics are served on ";
  std::istringstream lines(log());
  std::string address;
  for (std::string line; std::getline(lines, line);) {
    const size_t at = line.find(words);
    if (at == std::string::npos || (adds_http() && line.ends_with(http_address_))) continue;
    address = line.substr(at + words.size());
  }
  return address;
}

GreydRun::~GreydRun() {
  if (process_ < 0) return;
  ::kill(process_, SIGKILL);
  (void)::waitpid(process_, nullptr, 0);
}

// The folder of its copy: greyd takes no plugin from a folder that others may write to. Empty for
// one that greyd finds by itself.
std::string GreydRun::copy_plugin() {
  namespace fs = std::filesystem;
  const fs::path file = job_.file;
  std::error_code ignored;
  const fs::path shipped = fs::path(find_program("greyd")).parent_path() / "../lib/grey/plugins";
  if (fs::equivalent(file.parent_path(), shipped, ignored)) return {};
  const fs::path folder = job_.folder + "/plugins";
  fs::create_directory(folder);
  fs::copy_file(file, folder / file.filename(), fs::copy_options::overwrite_existing);
  for (const fs::path& path : {folder, folder / file.filename()}) {
    fs::permissions(path, fs::perms(0755));
  }
  return folder;
}

std::string GreydRun::write_config() {
  const PluginDescriptor& descriptor = *job_.plugin.descriptor;
  const std::string copied = copy_plugin();
  const std::vector<std::string> addresses = free_addresses(5);
  const std::string raft = quoted(addresses[0]);
  http_address_ = addresses[1];
  metrics_address_ = addresses[3];
  auto settings = job_.settings;
  // The default port may be in use. The checks of earlier releases keep it unless there are
  // samples.
  const bool picks_port = !setup_.config.empty() || !job_.samples.write.empty();
  if (picks_port && has_option(job_, "address", "address"))
    settings.emplace("address", addresses[4]);
  std::string config = job_.folder + "/greyd.yaml";
  std::ofstream out(config);
  out << setup_.config << "node: {id: check, data_dir: " << quoted(job_.folder + "/data") << "}\n"
      << "network: {api_addr: " << quoted(addresses[1]) << ", raft_addr: " << raft
      << ", gossip_addr: " << quoted(addresses[2]) << ", metrics_addr: " << quoted(addresses[3])
      << "}\n"
      << "cluster: {bootstrap_peers: [" << raft << "]}\n"
      << "plugins:\n  path: [" << (copied.empty() ? "" : quoted(copied)) << "]\n  "
      << descriptor.kind << (adds_http() ? ": [http, " : ": [") << descriptor.name
      << "]\n  options:\n    " << descriptor.name << ":\n      {";
  const char* between = "";
  for (const auto& [name, value] : settings) {
    out << std::exchange(between, ", ") << name << ": " << quoted(value);
  }
  out << "}\n";
  // No other node exists that this one would have to wait for.
  if (std::string_view(descriptor.name) != "kv") out << "    kv: {bootstrap_wait: 0s}\n";
  return config;
}

void GreydRun::start(const std::string& config) {
  const std::string program = find_program("greyd");
  process_ = ::fork();
  if (process_ != 0) return;
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  const int log = ::open(log_file_.c_str(), O_WRONLY | O_CREAT | O_APPEND, 0644);
  ::dup2(log, STDERR_FILENO);
  ::dup2(log, STDOUT_FILENO);
  ::execlp(program.c_str(), "greyd", "--config", config.c_str(), "--check-plugins", nullptr);
  ::dprintf(log, "cannot run greyd: %s; is the grey-distributed package installed?\n",
            std::strerror(errno));
  ::_exit(127);
}

std::string GreydRun::log() const {
  std::ostringstream text;
  text << std::ifstream(log_file_).rdbuf();
  return text.str();
}

std::string GreydRun::said(const std::string& words) const {
  const std::string text = log();
  const size_t at = text.rfind(words);
  return at == std::string::npos ? "" : text.substr(at, text.find('\n', at) - at);
}

std::string GreydRun::last_words() const {
  std::string text = log();
  while (text.ends_with('\n')) text.pop_back();
  const size_t before = text.rfind('\n');
  return text.substr(before == std::string::npos ? 0 : before + 1);
}

bool GreydRun::has_ended(int* status) {
  if (::waitpid(process_, status, WNOHANG) == 0) return false;
  process_ = -1;
  return true;
}

void GreydRun::expect_alive() {
  int status = 0;
  const bool ended = has_ended(&status);
  // greyd names whoever is to blame. That a loop was held proves nothing on a busy machine.
  const std::string blamed = said("the plugin " + std::string(job_.plugin.descriptor->name) + " ");
  if (!blamed.empty() && blamed.find(" has held ") == std::string::npos) {
    job_.notes->wrong("greyd logged: " + blamed);
  }
  const std::string stopped =
      said("the extension " + std::string(job_.plugin.descriptor->name) + " has stopped after");
  if (!stopped.empty()) job_.notes->wrong("greyd logged: " + stopped);
  if (ended && adds_http() && address_.empty() && !said("listen on " + http_address_).empty()) {
    job_.notes->skip(
        "this check needs the HTTP API, but network.api_addr is in use; give the plugin an address "
        "of its own");
  }
  const std::string refusal = ended ? said("] cannot start: ") : "";
  if (!refusal.empty()) job_.notes->wrong("greyd exited; it logged: " + refusal);
  if (ended) job_.notes->wrong("greyd exited; last log line: " + last_words());
}

bool GreydRun::poll_until(const std::function<bool()>& done, uint64_t limit_ms) {
  const auto is_done = [&] {
    expect_alive();
    return done();
  };
  return wait_until(is_done, limit_ms, 100);
}

void GreydRun::end() {
  expect_alive();
  job_.notes->asks("stopping greyd");
  ::kill(process_, SIGTERM);
  int status = 0;
  if (!wait_until([&] { return has_ended(&status); }, job_.patience_ms)) {
    job_.notes->wrong("greyd did not exit on SIGTERM; last log line: " + last_words());
  }
  const std::string late =
      said("plugin " + std::string(job_.plugin.descriptor->name) + " did not drain in time");
  if (!late.empty()) job_.notes->wrong("greyd logged: " + late);
  if (!WIFEXITED(status) || WEXITSTATUS(status) != 0) {
    job_.notes->wrong("greyd did not exit cleanly; last log line: " + last_words());
  }
}

}  // namespace grey::testkit
