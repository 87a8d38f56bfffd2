// Output of the commands that print lines until they are interrupted.
#ifndef GREY_CLI_COORDINATION_LINE_OUTPUT_H_
#define GREY_CLI_COORDINATION_LINE_OUTPUT_H_

#include <functional>

#include "context.h"
#include "coordination/watch_stream.h"

namespace greyctl {

// Follows the watch and calls `print` for each line, flushing the output afterwards. Warnings go to
// standard error. Returns, or exits with 0, when the reader of standard output has closed it.
// Throws Failure as follow_watch(), and when the output cannot be written.
void print_watch(Context& context, const WatchRequest& request,
                 const std::function<void(const WatchLine&)>& print);

}  // namespace greyctl

#endif  // GREY_CLI_COORDINATION_LINE_OUTPUT_H_
