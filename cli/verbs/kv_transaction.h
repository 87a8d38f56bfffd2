// Exactly-once transactions, for the commands that use POST /v1/txn.
#ifndef GREY_CLI_VERBS_KV_TRANSACTION_H_
#define GREY_CLI_VERBS_KV_TRANSACTION_H_

#include <boost/json/object.hpp>
#include <boost/json/value.hpp>
#include <string>
#include <string_view>

#include "context.h"

namespace greyctl {

// Sends the transaction in a new session and retries it until the outcome is known. Returns the
// response, which has "repeated", and may lack "results", if an earlier attempt was applied. Throws
// Failure.
boost::json::value run_transaction(Context& context, const std::string& body);

// {"VERB":{"key":KEY, FIELDS...}}
boost::json::object txn_operation(std::string_view verb, const std::string& key,
                                  const boost::json::object& fields = {});

// Throws Failure(kUsage) if `text` is not a 64-bit integer.
int64_t parse_integer(std::string_view text);

}  // namespace greyctl

#endif  // GREY_CLI_VERBS_KV_TRANSACTION_H_
