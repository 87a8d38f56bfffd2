// Intercepts system calls of this process, whatever language and library makes them. Needs no
// privileges; see seccomp_unotify(2).
#ifndef GREY_TESTKIT_CHECK_SYSCALL_HOOK_H_
#define GREY_TESTKIT_CHECK_SYSCALL_HOOK_H_

#include <linux/seccomp.h>

#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

namespace grey::testkit {

// Returns the call's result (a negative errno for a failure), or nothing to let the kernel run it.
// It runs on a thread of its own, whose calls are not intercepted.
using SyscallHook = std::function<std::optional<int64_t>(const seccomp_data&)>;

// Applies to this thread and to those that it creates later, until the process ends. At most once
// in a process. False if the kernel does not allow it.
bool hook_syscalls(const std::vector<long>& numbers, SyscallHook hook);

}  // namespace grey::testkit

#endif  // GREY_TESTKIT_CHECK_SYSCALL_HOOK_H_
