// The Git commit of this build.
#ifndef GREY_KERNEL_COMMIT_COMMIT_H_
#define GREY_KERNEL_COMMIT_COMMIT_H_

namespace grey {

// Twelve hex digits, followed by "-modified" if tracked files had changes; or "unknown".
extern const char kCommit[];

}  // namespace grey

#endif  // GREY_KERNEL_COMMIT_COMMIT_H_
