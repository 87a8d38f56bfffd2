// The ABI of seccomp_unotify(2), also with the Linux 4.18 headers of the release build.
#ifndef GREY_TESTKIT_CHECK_SECCOMP_NOTIFY_H_
#define GREY_TESTKIT_CHECK_SECCOMP_NOTIFY_H_

#include <linux/seccomp.h>
#include <sys/ioctl.h>

#include <cstdint>

#ifndef SECCOMP_RET_USER_NOTIF
struct seccomp_notif {
  uint64_t id;
  uint32_t pid, flags;
  seccomp_data data;
};
struct seccomp_notif_resp {
  uint64_t id;
  int64_t val;
  int32_t error;
  uint32_t flags;
};
#define SECCOMP_RET_USER_NOTIF 0x7fc00000U
#define SECCOMP_FILTER_FLAG_NEW_LISTENER 8UL
#define SECCOMP_IOCTL_NOTIF_RECV _IOWR('!', 0, seccomp_notif)
#define SECCOMP_IOCTL_NOTIF_SEND _IOWR('!', 1, seccomp_notif_resp)
#endif

#ifndef SECCOMP_USER_NOTIF_FLAG_CONTINUE
#define SECCOMP_USER_NOTIF_FLAG_CONTINUE 1UL
#endif

#endif  // GREY_TESTKIT_CHECK_SECCOMP_NOTIFY_H_
