// What a load is, and where it goes.
#ifndef GREY_CLI_BENCH_OPTIONS_H_
#define GREY_CLI_BENCH_OPTIONS_H_

#include <openssl/types.h>
#include <sys/socket.h>

#include <atomic>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

namespace grey::bench {

enum class Operation {
  kPut,
  kGet,
  kStaleGet,
  kMixed,  // nine linearizable gets to one put
  kLoad,   // put every key once, then end
  kErase,  // delete every key once, then end
  kList,   // list ten keys from a random one on
  kTxn,    // put two keys of different shards in one transaction; needs spans_shards()
};

const char* operation_name(Operation operation);

// A server's API address, resolved once at start.
struct Endpoint {
  std::string text;  // as given, without a scheme; also the Host header
  sockaddr_storage address{};
  socklen_t address_size = 0;
  SSL_CTX* tls = nullptr;  // borrowed; null: not encrypted

  // From `text`, "host:port": the first of the host's addresses that takes a connection within two
  // seconds. False if none does.
  bool resolve();
};

struct Options {
  std::vector<Endpoint> endpoints;
  std::string token;  // sent as a bearer token unless empty; must be printable ASCII
  Operation operation = Operation::kPut;
  int connections = 64;
  int threads = 1;
  int pipeline = 1;  // requests under way on one connection
  double rate = 0;   // requests per second of the open loop; 0: closed loop
  std::string key_prefix = "bench/k";
  bool ascending_keys = false;  // keys sort like their indexes, instead of being scattered
  bool misses_keys = false;     // requests are for keys between the loaded ones; 404 is a success
  bool is_conditional = false;  // a put requires that its key exists
  uint64_t keys = 100000;
  uint64_t value_size = 256;
  uint32_t shards = 32;  // the cluster's, for Operation::kTxn
  double seconds = 10;
  double warmup_seconds = 1;
  double timeout_seconds = 5;
  uint64_t seed = 0;
  bool drains = true;            // the open loop still sends overdue requests after the end
  bool failover = false;         // a connection that fails moves on to the next endpoint
  double pause_seconds = 0.002;  // of a client whose request failed, in the closed loop

  // Told ten times a second which part is done, on the caller's thread; may be empty.
  std::function<void(double)> progress;
  const std::atomic<bool>* stop = nullptr;  // ends the load early; borrowed, may be null

  // Ends by itself when each key had its turn.
  [[nodiscard]] bool walks_keys() const {
    return operation == Operation::kLoad || operation == Operation::kErase;
  }
};

}  // namespace grey::bench

#endif  // GREY_CLI_BENCH_OPTIONS_H_
