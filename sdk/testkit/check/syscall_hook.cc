#include "syscall_hook.h"

#include <linux/filter.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>
#include <cstddef>
#include <future>
#include <thread>
#include <utility>

#include "seccomp_notify.h"

namespace grey::testkit {
namespace {

int install_filter(const std::vector<long>& numbers) {
  std::vector<sock_filter> filter = {
      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(seccomp_data, nr))};
  for (const long call : numbers) {
    filter.push_back(BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, static_cast<uint32_t>(call), 0, 1));
    filter.push_back(BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_USER_NOTIF));
  }
  filter.push_back(BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW));
  const sock_fprog program = {static_cast<uint16_t>(filter.size()), filter.data()};
  if (::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0) return -1;
  return static_cast<int>(
      ::syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, SECCOMP_FILTER_FLAG_NEW_LISTENER, &program));
}

void serve_syscalls(int listener, const SyscallHook& hook) {
  while (listener >= 0) {
    seccomp_notif call{};
    if (::ioctl(listener, SECCOMP_IOCTL_NOTIF_RECV, &call) != 0) {
      if (errno == EINTR || errno == ENOENT) continue;
      return;
    }
    seccomp_notif_resp response{};
    response.id = call.id;
    const std::optional<int64_t> result = hook(call.data);
    if (!result) {
      response.flags = SECCOMP_USER_NOTIF_FLAG_CONTINUE;
    } else if (*result < 0) {
      response.error = static_cast<int32_t>(*result);
    } else {
      response.val = *result;
    }
    (void)::ioctl(listener, SECCOMP_IOCTL_NOTIF_SEND, &response);
  }
}

}  // namespace

bool hook_syscalls(const std::vector<long>& numbers, SyscallHook hook) {
  // The thread starts before the filter exists, because it could never respond to its own call.
  std::promise<int> installed;
  std::thread([listener = installed.get_future(), hook = std::move(hook)]() mutable {
    serve_syscalls(listener.get(), hook);
  }).detach();
  const int listener = install_filter(numbers);
  installed.set_value(listener);
  return listener >= 0;
}

}  // namespace grey::testkit
