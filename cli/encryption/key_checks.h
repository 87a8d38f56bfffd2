// The members' checks that they have the keys for a restart, as GET /v1/encryption reports them.
#ifndef GREY_CLI_ENCRYPTION_KEY_CHECKS_H_
#define GREY_CLI_ENCRYPTION_KEY_CHECKS_H_

#include <boost/json/value.hpp>
#include <chrono>
#include <string>

#include "api.h"

namespace greyctl::encryption {

inline constexpr char kKeyCheckPending[] =
    "the key check is incomplete, because the key provider has not responded yet";

// Replaces each node of `status` whose check is in progress with a later report, for up to `limit`.
// A failed request ends the wait.
void await_key_checks(Api& api, std::chrono::milliseconds limit, boost::json::value* status);

// Names a member that is not known to have the keys for a restart, or returns "". Throws Failure.
std::string restart_obstacle(Api& api, std::chrono::milliseconds limit);

}  // namespace greyctl::encryption

#endif  // GREY_CLI_ENCRYPTION_KEY_CHECKS_H_
