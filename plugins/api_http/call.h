// What the handlers of all paths have in common: the call that they work on, and answers that are
// clear from the request alone.
#ifndef GREY_PLUGINS_API_HTTP_CALL_H_
#define GREY_PLUGINS_API_HTTP_CALL_H_

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "exchange.h"
#include "preconditions.h"
#include "request.h"
#include "target.h"

namespace grey::http {

using ExchangePtr = std::shared_ptr<Exchange>;

ExchangePtr fixed(Response response);
ExchangePtr bad_request(std::string_view message);
ExchangePtr not_implemented(std::string_view what);
ExchangePtr method_not_allowed(const std::string& allowed);

struct Call {
  const ApiContext* context;
  Loop* loop;
  Request* request;
  const Target* target;
  const char* operation = nullptr;       // of the route
  std::string_view path_parameter = {};  // what stands for the route's {placeholder}
  std::string error = {};                // set by the checks below
  uint64_t timeout_ms = 5000;
  KeyStates if_match = {};
  KeyStates if_none_match = {};
  std::vector<DeferredCheck> deferred_checks = {};

  // Returns the denial, or null. While the client's token is being verified, it defers the check.
  ExchangePtr check_permission(KvPermission permission, const char* name, bool is_final,
                               std::string_view key);
  // Every query name must be one of the words in `known`: a misspelt one must not be ignored.
  bool check_query(std::string_view known);
  bool read_timeout();
  bool read_boolean(std::string_view name, bool* value);
  bool read_consistency(KvConsistency* value);
};

ExchangePtr key_too_large(const Call& call);

}  // namespace grey::http

#endif  // GREY_PLUGINS_API_HTTP_CALL_H_
