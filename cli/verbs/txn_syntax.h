// The command-line notation for the parts of a transaction.
#ifndef GREY_CLI_VERBS_TXN_SYNTAX_H_
#define GREY_CLI_VERBS_TXN_SYNTAX_H_

#include <boost/json/object.hpp>
#include <string_view>

namespace greyctl {

// Each returns the JSON form that POST /v1/txn takes, or throws Failure(kUsage).

// "a >= 10"
boost::json::object parse_txn_condition(std::string_view text);
// "add a -10"
boost::json::object parse_txn_operation(std::string_view text);

}  // namespace greyctl

#endif  // GREY_CLI_VERBS_TXN_SYNTAX_H_
