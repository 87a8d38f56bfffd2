// Dry runs of writes to keys. They work with every release that has transactions.
#ifndef GREY_CLI_VERBS_KEY_PREVIEW_H_
#define GREY_CLI_VERBS_KEY_PREVIEW_H_

#include <boost/json/object.hpp>
#include <string>
#include "context.h"

namespace greyctl {

// Throws the Failure with which the cluster would refuse to run these transaction operations: for
// their syntax, their size, a permission or a lease that has ended.
void rehearse_operations(Context& context, const boost::json::array& operations);

// The same for one operation, such as "put".
void rehearse_operation(Context& context, const char* verb, const std::string& key,
                        const boost::json::object& fields = {});

// Evaluates the conditions of a transaction, and rehearses its operations. Returns whether the
// conditions hold.
bool rehearse_transaction(Context& context, const boost::json::object& txn);

// Throws Failure(kNotFound) unless --if-match and --if-none-match hold, and with `must_exist`
// unless there is such a key. Returns whether there is one.
bool check_key_conditions(Context& context, const std::string& key, bool must_exist);

// Throws Failure unless the caller may create leases.
void check_lease_permission(Context& context);

// The dry run of `lock` and `elect`, which runs no COMMAND.
int preview_lock(Context& context);

}  // namespace greyctl

#endif  // GREY_CLI_VERBS_KEY_PREVIEW_H_
