// A small synchronous HTTP/1.1 client with time limits, over one or more equivalent endpoints.
#ifndef GREY_CLI_HTTP_CLIENT_H_
#define GREY_CLI_HTTP_CLIENT_H_

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

#include "endpoint.h"

namespace greyctl {

struct TlsIdentity;

struct HttpRequest {
  std::string method = "GET";
  std::string target;  // Path and query, already percent-encoded.
  std::map<std::string, std::string> headers;
  std::string body;
  // Takes the body of a 200 piece by piece, in place of the response. What it throws ends the
  // exchange.
  std::function<void(std::string_view)> take_body = {};
  // In place of the client's time limit: for each piece of the answer, not for all of it.
  std::optional<std::chrono::milliseconds> patience = {};
  // A 503 is not repeated on the next endpoint, because each attempt is costly for the cluster.
  bool is_refusal_final = false;
  // No release changes anything for it, whatever its method.
  bool is_preview = false;
};

struct HttpResponse {
  int status = 0;
  std::map<std::string, std::string> headers;  // Names in lower case.
  std::string body;
  std::string endpoint;  // The URL of the endpoint that gave it.
};

struct HttpOutcome {
  enum class Kind {
    answered,     // `response` is valid, whatever its status.
    unreachable,  // Nothing was changed: no endpoint took the request, or it only read.
    unknown,      // A request that may change something was sent and no answer came back.
    broken,       // Part of a body was taken, and the rest will not come.
  };
  Kind kind = Kind::unreachable;
  HttpResponse response;
  std::string error;              // A sentence, when there is no answer.
  bool is_anybody_there = false;  // An endpoint could be connected to.
};

// Not thread-safe. Keeps one connection alive between calls.
class HttpClient {
 public:
  // `endpoints` must not be empty; `identity` may be null when none of them is https. `timeout`
  // bounds each attempt: connecting, sending and receiving together. A name lookup before it may
  // take three times as long. A stop request, from any thread, ends exchanges and pauses.
  HttpClient(std::vector<Endpoint> endpoints, std::shared_ptr<const TlsIdentity> identity,
             std::chrono::milliseconds timeout, std::stop_token stop = {});
  ~HttpClient();
  HttpClient(const HttpClient&) = delete;
  HttpClient& operator=(const HttpClient&) = delete;

  // Sends the request to the endpoint that served last, then to the others in turn, until one
  // answers. The next one is tried when an endpoint cannot be reached, when it answers 503 (which
  // promises that nothing was done), and, for GET only, when it took the request and gave no
  // answer. When all fail and one of them answered 503, that answer is the outcome.
  HttpOutcome exchange(const HttpRequest& request);

  // Closes the connection and waits for `pause`. The next exchange starts at the next endpoint.
  void fail_over(std::chrono::milliseconds pause);
  // The next exchange opens a new connection to the same endpoint.
  void disconnect();
  void wait(std::chrono::milliseconds pause) const;

  // The endpoints in the order in which the next exchange tries them.
  std::vector<Endpoint> endpoints() const;
  const std::shared_ptr<const TlsIdentity>& identity() const { return identity_; }
  const std::stop_token& stop_token() const { return stop_; }

 private:
  class Connection;
  std::vector<Endpoint> endpoints_;
  std::shared_ptr<const TlsIdentity> identity_;
  std::chrono::milliseconds timeout_;
  std::stop_token stop_;
  size_t current_ = 0;
  std::unique_ptr<Connection> connection_;
};

}  // namespace greyctl

#endif  // GREY_CLI_HTTP_CLIENT_H_
