// Failures of API calls, for commands that send more than one request.
#ifndef GREY_CLI_API_FAILURE_H_
#define GREY_CLI_API_FAILURE_H_

#include <algorithm>
#include <string>
#include <utility>

#include "failure.h"
#include "http_client.h"

namespace greyctl {

// What Api::call() throws for an error status. Api::retry() may rethrow it as a plain Failure.
class ResponseFailure : public Failure {
 public:
  ResponseFailure(Failure failure, const HttpResponse& response)
      : Failure(std::move(failure)), status_(response.status), body_(response.body) {}

  int status() const { return status_; }
  // The body of the response, which may not be JSON.
  const std::string& body() const { return body_; }

 private:
  int status_;
  std::string body_;
};

// What Api::call() throws when a streamed body ends early.
class InterruptedResponse : public Failure {
 public:
  explicit InterruptedResponse(const std::string& reason)
      : Failure(kFailed, "the response was interrupted: " + reason) {}
};

// Whether an idempotent request may succeed later. That includes the error pages of a proxy.
inline bool is_transient(const Failure& failure) {
  const auto* response = dynamic_cast<const ResponseFailure*>(&failure);
  const int status = response == nullptr ? 0 : response->status();
  return failure.passes() || status == 500 || (status >= 502 && status <= 504);
}

// The message without clauses such as "; nothing was changed", which hold only for one request.
inline std::string without_no_change_claim(const Failure& failure) {
  std::string message = failure.what();
  for (const std::string claim :
       {"; nothing was ", ", nothing was ", ": nothing was ", ". Nothing was "}) {
    for (size_t at = message.find(claim); at != std::string::npos; at = message.find(claim)) {
      const size_t end = message.find_first_of(" ,.:;", at + claim.size());
      message.erase(at, std::min(end, message.size()) - at);
    }
  }
  return message;
}

}  // namespace greyctl

#endif  // GREY_CLI_API_FAILURE_H_
