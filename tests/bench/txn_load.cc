#include "txn_load.h"

#include <sys/epoll.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <ctime>
#include <random>
#include <string>
#include <string_view>
#include <vector>

#include "bench/connection.h"
#include "bench/tally.h"
#include "bench/workload.h"

namespace grey::bench {
namespace {

constexpr uint32_t kSlots = 16384;
constexpr size_t kValueOffsets = size_t{1} << 20;
constexpr size_t kBufferSize = size_t{64} << 10;
constexpr int64_t kMillisecond = 1'000'000;
constexpr int64_t kScanInterval = 50 * kMillisecond;
constexpr std::string_view kLetters =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";

int64_t nanoseconds(double seconds) {
  return static_cast<int64_t>(seconds * 1e9);
}

int64_t process_cpu_ns() {
  timespec time{};
  clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &time);
  return int64_t{time.tv_sec} * 1'000'000'000 + time.tv_nsec;
}

// Redis Cluster's slot function (CRC-16/XMODEM), for keys without a hash tag.
uint32_t shard_of(std::string_view key, uint32_t shards) {
  uint32_t crc = 0;
  for (const char letter : key) {
    crc ^= uint32_t{static_cast<unsigned char>(letter)} << 8;
    for (int bit = 0; bit < 8; ++bit) crc = (crc << 1) ^ ((crc & 0x8000) != 0 ? 0x11021 : 0);
  }
  return crc % kSlots * shards / kSlots;
}

Schedule schedule_from_now(const Options& options) {
  const int64_t start = now_ns();
  const int64_t begin = start + nanoseconds(options.warmup_seconds);
  return {start, begin, begin + nanoseconds(options.seconds)};
}

class TxnLoad {
 public:
  TxnLoad(const Options& options, uint32_t shards)
      : options_(options), shards_(shards), random_(options.seed), clients_(options.connections) {
    for (char& letter : value_pool_) letter = kLetters[random_() % kLetters.size()];
  }
  ~TxnLoad() { close(epoll_fd_); }
  TxnLoad(const TxnLoad&) = delete;
  TxnLoad& operator=(const TxnLoad&) = delete;

  TxnLoadResult run() {
    poll_until(schedule_.begin_ns);
    const int64_t cpu_before_ns = process_cpu_ns();
    poll_until(schedule_.end_ns);
    const int64_t cpu_ns = process_cpu_ns() - cpu_before_ns;
    while (std::ranges::any_of(clients_, &Client::waiting)) poll(now_ns() + kScanInterval);
    tally_.finish(schedule_.end_ns);
    const auto [fewest, most] = std::ranges::minmax_element(clients_, {}, &Client::commits);
    return {{tally_, options_.seconds, cpu_ns}, fewest->commits, most->commits};
  }

 private:
  struct Client {
    Connection connection;
    bool waiting = false;  // for a connection or a response
    int64_t waiting_since_ns = 0;
    int64_t paused_until_ns = 0;
    uint64_t commits = 0;
  };

  void poll_until(int64_t end_ns) {
    while (now_ns() < end_ns) poll(end_ns);
  }

  void poll(int64_t deadline_ns) {
    const int64_t now = now_ns();
    if (now >= next_scan_ns_) scan(now);
    const int64_t wait_ns = std::max<int64_t>(std::min(deadline_ns, next_scan_ns_) - now, 0);
    const auto wait_ms = static_cast<int>((wait_ns + kMillisecond - 1) / kMillisecond);
    std::array<epoll_event, 256> events{};
    const int count = epoll_wait(epoll_fd_, events.data(), events.size(), wait_ms);
    for (int i = 0; i < count; ++i) handle_event(events[i].data.u64, events[i].events);
  }

  // Times requests out, and restarts the clients whose pause has ended.
  void scan(int64_t now) {
    next_scan_ns_ = now + kScanInterval;
    for (size_t index = 0; index < clients_.size(); ++index) {
      Client& client = clients_[index];
      if (now < client.paused_until_ns) {
        next_scan_ns_ = std::min(next_scan_ns_, client.paused_until_ns);
      } else if (!client.waiting) {
        start_request(index);
      } else if (now - client.waiting_since_ns >= nanoseconds(options_.timeout_seconds)) {
        disconnect(client, "timeout");
      }
    }
  }

  void start_request(size_t index) {
    Client& client = clients_[index];
    Connection& connection = client.connection;
    const Endpoint& endpoint = options_.endpoints[index % options_.endpoints.size()];
    client.waiting_since_ns = now_ns();
    client.waiting = client.waiting_since_ns < schedule_.end_ns;
    if (!client.waiting) return;
    if (connection.state() == Connection::State::kClosed &&
        !connection.open(endpoint, epoll_fd_, index)) {
      disconnect(client, "connect");
    } else if (connection.state() == Connection::State::kOpen) {
      append_request(endpoint, connection.outgoing());
      if (!connection.flush()) disconnect(client, "reset");
    }
  }

  void append_request(const Endpoint& endpoint, std::string* out) {
    const std::string first = random_key();
    const uint32_t first_shard = shard_of(first, shards_);
    std::string second = random_key();
    while (shard_of(second, shards_) == first_shard) second = random_key();
    const std::string body =
        R"({"on_error":"abort","then":[)" + put_of(first) + "," + put_of(second) + "]}";
    out->append("POST /v1/txn HTTP/1.1\r\nHost: ").append(endpoint.text);
    if (!options_.token.empty()) out->append("\r\nAuthorization: Bearer ").append(options_.token);
    out->append("\r\nContent-Type: application/json\r\nContent-Length: ");
    out->append(std::to_string(body.size())).append("\r\n\r\n").append(body);
  }

  std::string random_key() { return key_of(random_() % options_.keys, options_.key_prefix); }

  std::string put_of(const std::string& key) {
    return R"({"put":{"key":")" + key + R"(","value":")" +
           value_pool_.substr(random_() % kValueOffsets, options_.value_size) + R"("}})";
  }

  void handle_event(size_t index, uint32_t events) {
    Client& client = clients_[index];
    Connection& connection = client.connection;
    if (connection.state() == Connection::State::kConnecting) {
      if (!connection.finish_connecting()) {
        disconnect(client, "connect");
      } else if (connection.state() == Connection::State::kOpen) {
        start_request(index);
      }
    } else if ((events & EPOLLOUT) != 0 && !connection.flush()) {
      disconnect(client, "reset");
    } else if ((events & ~uint32_t{EPOLLOUT}) != 0) {
      receive(index);
    }
  }

  void receive(size_t index) {
    Client& client = clients_[index];
    Connection& connection = client.connection;
    const Connection::Received received = connection.receive(buffer_.data(), buffer_.size());
    if (received == Connection::Received::kNothing) return;
    if (received != Connection::Received::kBytes) {
      disconnect(client, received == Connection::Received::kEnd ? "closed" : "reset");
      return;
    }
    const ResponseParser::Progress progress = connection.next_response();
    if (progress == ResponseParser::Progress::kNeedMore) return;
    if (progress == ResponseParser::Progress::kError || !client.waiting) {
      disconnect(client, "protocol");
      return;
    }
    const int status = connection.parser().status();
    // The second call of next_response() releases the bytes of this response.
    if (connection.parser().closes() ||
        connection.next_response() != ResponseParser::Progress::kNeedMore) {
      connection.close();
      tally_.record_reconnect();
    }
    if (status != 200) {
      fail(client, "http_" + std::to_string(status));
      return;
    }
    // Without conditions and with "abort", 200 means that both puts have committed.
    const int64_t now = now_ns();
    tally_.record_success(client.waiting_since_ns, now);
    if (now >= schedule_.begin_ns && now <= schedule_.end_ns) ++client.commits;
    start_request(index);
  }

  void disconnect(Client& client, const char* kind) {
    if (client.connection.state() == Connection::State::kOpen) tally_.record_reconnect();
    client.connection.close();
    if (client.waiting) fail(client, kind);
  }

  void fail(Client& client, const std::string& kind) {
    const int64_t now = now_ns();
    tally_.record_error(kind, client.waiting_since_ns, now);
    client.waiting = false;
    client.paused_until_ns = now + nanoseconds(options_.pause_seconds);
    next_scan_ns_ = std::min(next_scan_ns_, client.paused_until_ns);
  }

  const Options& options_;
  const uint32_t shards_;
  const Schedule schedule_ = schedule_from_now(options_);
  const int epoll_fd_ = epoll_create1(EPOLL_CLOEXEC);
  LastSuccess last_success_{schedule_.begin_ns};
  Tally tally_{schedule_, &last_success_};
  std::mt19937_64 random_;
  // Values are random windows into random text, as in Workload, so they do not compress.
  std::string value_pool_ = std::string(kValueOffsets + options_.value_size, ' ');
  std::vector<char> buffer_ = std::vector<char>(kBufferSize);
  std::vector<Client> clients_;
  int64_t next_scan_ns_ = 0;
};

}  // namespace

bool spans_shards(const Options& options, uint32_t shards) {
  if (shards < 2) return false;
  const uint32_t first_shard = shard_of(key_of(0, options.key_prefix), shards);
  for (uint64_t index = 1; index < options.keys; ++index) {
    if (shard_of(key_of(index, options.key_prefix), shards) != first_shard) return true;
  }
  return false;
}

TxnLoadResult run_txn_load(const Options& options, uint32_t shards) {
  return TxnLoad(options, shards).run();
}

}  // namespace grey::bench
