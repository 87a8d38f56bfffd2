// How a storage, consensus or service plugin takes part in the kernel's check before a start.
#ifndef GREY_COMMON_STARTUP_CHECK_H_
#define GREY_COMMON_STARTUP_CHECK_H_

#include <cstdint>

namespace grey {

// Descriptor flag, accepted from greyd 0.5.0 on. Before any plugin starts, the kernel may create
// temporary instances of this one on loop 0, with a read-only OfflineHost. It starts and stops a
// storage engine, which must have stopped when stop() returns. Of the other kinds, it calls
// Maintenance::check() without starting them.
inline constexpr uint32_t kSupportsStartupCheck = 64;

// An option that only the kernel sets, on such an instance of a consensus plugin. Its check may
// then end early, unless a file is missing or too short.
inline constexpr char kCheckOnlyIfIncomplete[] = "only_if_incomplete";

}  // namespace grey

#endif  // GREY_COMMON_STARTUP_CHECK_H_
