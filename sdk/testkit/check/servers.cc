#include "servers.h"

#include <netdb.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <memory>
#include <vector>

#include "grey/testkit/sim_random.h"
#include "greyd_run.h"

namespace grey::testkit {
namespace {

// A plain connection to where the plugin says that it serves.
class Client {
 public:
  explicit Client(const std::string& address) {
    const size_t colon = address.rfind(':');
    std::string host = address.substr(0, colon);
    if (host.starts_with('[')) host = host.substr(1, host.size() - 2);
    if (host == "0.0.0.0") host = "127.0.0.1";
    if (host == "::") host = "::1";
    addrinfo wanted{}, *found = nullptr;
    wanted.ai_socktype = SOCK_STREAM;
    if (::getaddrinfo(host.c_str(), address.substr(colon + 1).c_str(), &wanted, &found) != 0)
      return;
    fd_ = ::socket(found->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    is_connected_ = ::connect(fd_, found->ai_addr, found->ai_addrlen) == 0;
    ::freeaddrinfo(found);
  }
  ~Client() {
    if (fd_ >= 0) ::close(fd_);
  }
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;

  bool is_connected() const { return is_connected_; }
  // As much as the socket takes at once.
  void say(const std::string& text) {
    (void)::send(fd_, text.data(), text.size(), MSG_NOSIGNAL | MSG_DONTWAIT);
  }
  void end() { ::shutdown(fd_, SHUT_WR); }
  // Whether anything comes.
  bool hears(uint64_t limit_ms) {
    pollfd ready{fd_, POLLIN, 0};
    char byte = 0;
    return ::poll(&ready, 1, static_cast<int>(limit_ms)) == 1 && ::recv(fd_, &byte, 1, 0) == 1;
  }

 private:
  int fd_ = -1;
  bool is_connected_ = false;
};

std::unique_ptr<Client> connect(const Job& job, GreydRun& greyd, const std::string& when) {
  if (greyd.address().empty()) job.notes->skip("the plugin's address() is empty");
  job.notes->asks("a connection to " + greyd.address() + " " + when);
  auto client = std::make_unique<Client>(greyd.address());
  greyd.expect_alive();
  if (!client->is_connected()) {
    job.notes->wrong("address() returns " + greyd.address() + ", but connecting failed " + when);
  }
  return client;
}

// What a client says, spoiled in places; or anything.
std::string spoiled(const std::string& request, SimRandom& random) {
  std::string text = random.chance(70) ? request : std::string();
  if (text.empty()) text.resize(1 + random.below(5000), '\0');
  const uint64_t changes = text.size() == request.size() ? random.below(6) : text.size();
  for (uint64_t i = 0; i < changes; ++i) {
    text[random.below(text.size())] = static_cast<char>(random.next());
  }
  if (random.chance(30)) text.resize(1 + random.below(text.size()));
  if (random.chance(10)) text.insert(random.below(text.size()), 200'000, text.back());
  return text;
}

}  // namespace

void check_serving(const Job& job) {
  for (int round = 0; round < 2; ++round) {
    GreydRun greyd(job);
    if (!greyd.address().empty()) connect(job, greyd, "after startup");
    greyd.end();
  }
}

void check_answers(const Job& job) {
  if (job.request.empty()) {
    job.notes->skip("needs a sample request, such as --say 'GET key\\n'");
  }
  GreydRun greyd(job);
  std::vector<std::unique_ptr<Client>> clients;
  for (int i = 0; i < 8; ++i) {  // an exporter may allow a few only
    clients.push_back(connect(job, greyd, "with other clients connected"));
    clients.back()->say(job.request);
  }
  job.notes->asks("a response to " + quote(job.request));
  for (const auto& client : clients) {
    if (client->hears(job.patience_ms)) continue;
    greyd.expect_alive();
    job.notes->wrong("no response to " + quote(job.request));
  }
  greyd.end();
}

void check_clients(const Job& job) {
  GreydRun greyd(job);
  SimRandom random(job.seed);
  std::vector<std::unique_ptr<Client>> open;
  const uint64_t rounds = 1000 * job.times;
  for (uint64_t i = 0; i < rounds; ++i) {
    job.notes->progress(i, rounds);
    auto client = connect(job, greyd, "during fuzzing");
    const std::string text = spoiled(job.request, random);
    job.notes->asks("a client that sends " + quote(text));
    client->say(text);
    if (random.chance(30)) client->end();
    if (random.chance(30)) open.push_back(std::move(client));
    if (open.size() > 50) open.clear();
  }
  open.clear();
  const auto last = connect(job, greyd, "after fuzzing");
  if (!job.request.empty()) {
    last->say(job.request);
    if (!last->hears(job.patience_ms)) job.notes->wrong("no response after fuzzing");
  }
  greyd.end();
}

void check_idle_clients(const Job& job) {
  GreydRun greyd(job);
  std::vector<std::unique_ptr<Client>> idle;
  for (int i = 0; i < 100; ++i) {
    idle.push_back(connect(job, greyd, "with idle clients connected"));
    if (i % 2 == 0) idle.back()->say(job.request);
  }
  greyd.end();
}

}  // namespace grey::testkit
