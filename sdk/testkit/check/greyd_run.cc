#include "greyd_run.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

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

bool wait_until(const std::function<bool()>& done, uint64_t limit_ms) {
  const auto end = steady_clock::now() + std::chrono::milliseconds(limit_ms);
  while (!done()) {
    if (steady_clock::now() > end) return false;
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
  }
  return true;
}

std::string find_greyd() {
  const auto own = std::filesystem::read_symlink("/proc/self/exe").parent_path();
  for (const auto& folder : {own, own / "../../bin"}) {
    if (std::filesystem::exists(folder / "greyd")) return folder / "greyd";
  }
  return "greyd";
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
    addresses.push_back("\"127.0.0.1:" + std::to_string(ntohs(own.sin_port)) + "\"");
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

GreydRun::GreydRun(const Job& job) : job_(job), log_file_(job.folder + "/greyd.log") {
  job_.notes->asks("starting greyd with the plugin");
  std::filesystem::remove(log_file_);  // of the run before
  start(write_config());
  const std::string kind = job_.plugin.descriptor->kind;
  const bool ready = wait_until(
      [this] {
        expect_alive();
        return !said("] started").empty() && !said("] serving ").empty();
      },
      job_.patience_ms);
  if (!ready) job_.notes->wrong("greyd did not become ready; last log line: " + last_words());
  const std::string words = kind == "api" ? "clients are served on " : "metrics are served on ";
  const std::string line = said(words);
  if (line.size() > words.size()) address_ = line.substr(words.size());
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
  const fs::path shipped = fs::path(find_greyd()).parent_path() / "../lib/grey/plugins";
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
  const std::vector<std::string> addresses = free_addresses(4);
  const std::string& raft = addresses[0];
  std::string config = job_.folder + "/greyd.yaml";
  std::ofstream out(config);
  out << "node: {id: check, data_dir: " << quoted(job_.folder + "/data") << "}\n"
      << "network: {api_addr: " << addresses[1] << ", raft_addr: " << raft
      << ", gossip_addr: " << addresses[2] << ", metrics_addr: " << addresses[3] << "}\n"
      << "cluster: {bootstrap_peers: [" << raft << "]}\n"
      << "plugins:\n  path: [" << (copied.empty() ? "" : quoted(copied)) << "]\n  "
      << descriptor.kind << ": [" << descriptor.name << "]\n  options:\n    " << descriptor.name
      << ":\n      {";
  const char* between = "";
  for (const auto& [name, value] : job_.settings) {
    out << std::exchange(between, ", ") << name << ": " << quoted(value);
  }
  out << "}\n";
  return config;
}

void GreydRun::start(const std::string& config) {
  const std::string program = find_greyd();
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
  if (ended) job_.notes->wrong("greyd exited; last log line: " + last_words());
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
