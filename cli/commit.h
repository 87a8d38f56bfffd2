// The Git commit of this build, which the library grey_commit defines.
#ifndef GREY_CLI_COMMIT_H_
#define GREY_CLI_COMMIT_H_

namespace grey {
extern const char kCommit[];
}  // namespace grey

#endif  // GREY_CLI_COMMIT_H_
