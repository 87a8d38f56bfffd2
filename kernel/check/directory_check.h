// Predicts whether a start would accept the data directory as this node's.
#ifndef GREY_KERNEL_CHECK_DIRECTORY_CHECK_H_
#define GREY_KERNEL_CHECK_DIRECTORY_CHECK_H_

#include <vector>

#include "config/config.h"

namespace greyd {

// Takes no lock, so the node may be running. Skips files that the caller cannot read. Blocking.
std::vector<ConfigError> directory_errors(const Config& config);

}  // namespace greyd

#endif  // GREY_KERNEL_CHECK_DIRECTORY_CHECK_H_
