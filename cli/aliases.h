// The spellings of etcdctl and consul, translated to those of greyctl.
#ifndef GREY_CLI_ALIASES_H_
#define GREY_CLI_ALIASES_H_

#include <functional>
#include <string>
#include <vector>

namespace greyctl {

// Returns an equivalent command line in greyctl's own spelling. `takes_value` reports whether a
// flag consumes the next word. Throws Failure(kUsage) with a suggestion for a command whose
// counterpart takes different arguments.
std::vector<std::string> expand_aliases(const std::vector<std::string>& words,
                                        const std::function<bool(const std::string&)>& takes_value);

}  // namespace greyctl

#endif  // GREY_CLI_ALIASES_H_
