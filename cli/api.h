// Calls of the HTTP API, with its errors turned into Failures.
#ifndef GREY_CLI_API_H_
#define GREY_CLI_API_H_

#include <boost/json/value.hpp>
#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "bearer_token.h"
#include "http_client.h"

namespace greyctl {

// What a 404 of the API says about a request.
enum class Missing {
  path,   // The node does not know the path: it is another version, or no Grey node.
  thing,  // What the target names, a key or a member, does not exist.
};

// Thrown by an Api after a stop request.
struct Cancelled {};

// Not thread-safe.
class Api {
 public:
  // As HttpClient's. `token` is sent with every request as a bearer token, unless it is empty.
  // When the cluster rejects it, the request is repeated with a newer secret from its file.
  Api(std::vector<Endpoint> endpoints, std::shared_ptr<const TlsIdentity> identity,
      std::chrono::milliseconds timeout, BearerToken token, std::stop_token stop = {});

  // Another client, for another thread or timeout. It starts at this one's current endpoint.
  std::unique_ptr<Api> clone(std::chrono::milliseconds timeout, std::stop_token stop = {}) const;

  // Returns any answer with a 2xx status. Throws Failure with kUnreachable when there is no answer,
  // kNotFound for 412 and, with Missing::thing, for 404, kFailed for everything else, including a
  // write of unknown outcome.
  HttpResponse call(const HttpRequest& request, Missing on_404 = Missing::path);

  // Runs `attempt` until it no longer throws a transient Failure, for up to three timeouts, moving
  // to the next endpoint each time. Fails immediately if no endpoint has ever responded. If an
  // attempt had an unknown outcome and no later one settled it, that attempt's Failure is thrown.
  void retry(const std::function<void()>& attempt);

  // Like retry(), but without a time limit, for commands that run until they are interrupted.
  // `attempt` must be idempotent.
  void persist(const std::function<void()>& attempt);

  // From now on, call() throws for a request that could change something. Clones inherit it.
  void forbid_changes() { forbids_changes_ = true; }

  // As HttpClient's.
  void fail_over(std::chrono::milliseconds pause) { client_.fail_over(pause); }
  void disconnect() { client_.disconnect(); }
  // Sleeps, unless it is cancelled.
  void wait(std::chrono::milliseconds pause) const;

  std::chrono::milliseconds timeout() const { return timeout_; }
  const std::stop_token& stop_token() const { return client_.stop_token(); }

  // call() with retry(), for a request that is idempotent or carries a session.
  HttpResponse call_with_retries(const HttpRequest& request);

  // GET of a JSON document, as its text.
  std::string get(const std::string& target);

  // The time limit as a query parameter for calls that wait for a leader: a little less than the
  // client's own, so that the node's sentence arrives before the client gives up.
  std::string timeout_parameter() const;

 private:
  HttpOutcome exchange_with_token(const HttpRequest& request);

  HttpClient client_;
  std::chrono::milliseconds timeout_;
  BearerToken token_;
  bool is_token_in_use_ = false;  // It was sent before, and not rejected.
  bool has_responded_ = false;
  bool forbids_changes_ = false;
};

// Api::call() that ignores 404 and 501, which earlier releases and feature levels return.
void call_if_supported(Api& api, const HttpRequest& request);

// Parses a document of the API. Throws Failure(kFailed) when it is not JSON.
boost::json::value parse_document(const std::string& text);

}  // namespace greyctl

#endif  // GREY_CLI_API_H_
