// Acquiring, holding and releasing a lock, for the commands lock and elect.
#ifndef GREY_CLI_COORDINATION_LOCK_SESSION_H_
#define GREY_CLI_COORDINATION_LOCK_SESSION_H_

#include <functional>
#include <string>
#include <vector>

#include "command.h"
#include "context.h"
#include "coordination/lock_queue.h"

namespace greyctl {

// --ttl and --wait.
std::vector<Flag> lock_flags();

// Contends for the lock that the first argument names, with `value` in its key. Then calls
// `on_acquired` and holds the lock until the context's program ends or, if there is none, until a
// signal arrives. Returns the exit status. Throws Failure: kNotFound if --wait runs out, and
// kFailed if the lock is lost.
int hold_lock(Context& context, const std::string& value,
              const std::function<void(const Ticket&)>& on_acquired);

}  // namespace greyctl

#endif  // GREY_CLI_COORDINATION_LOCK_SESSION_H_
