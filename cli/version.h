// The version of this build.
#ifndef GREY_CLI_VERSION_H_
#define GREY_CLI_VERSION_H_

namespace greyctl {
extern const char kVersion[];
}  // namespace greyctl

#endif  // GREY_CLI_VERSION_H_
