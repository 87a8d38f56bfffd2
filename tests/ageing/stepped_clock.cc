// For LD_PRELOAD: advances greyd's wall clock and monotonic clock by one second per byte of the
// file that GREY_CLOCK_STEP_FILE names. Libraries keep the real time, because they pass it to the
// kernel as deadlines. Plugins read clocks through greyd.
#include <link.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cstdint>
#include <cstdlib>
#include <ctime>
#include <span>

namespace {

struct AddressRange {
  uintptr_t begin = 0;
  uintptr_t end = 0;
};

AddressRange program_code() {
  AddressRange range;
  const auto first_object = [](dl_phdr_info* info, size_t /*size*/, void* out) {
    for (const auto& segment : std::span(info->dlpi_phdr, info->dlpi_phnum)) {
      if (segment.p_type != PT_LOAD || (segment.p_flags & PF_X) == 0) continue;
      const uintptr_t begin = info->dlpi_addr + segment.p_vaddr;
      *static_cast<AddressRange*>(out) = {begin, begin + segment.p_memsz};
    }
    return 1;
  };
  ::dl_iterate_phdr(first_object, &range);
  return range;
}

}  // namespace

extern "C" [[gnu::visibility("default")]] int clock_gettime(clockid_t clock_id,
                                                            timespec* tp) noexcept {
  static const char* const path = std::getenv("GREY_CLOCK_STEP_FILE");
  static const AddressRange program = program_code();
  const auto result = static_cast<int>(::syscall(SYS_clock_gettime, clock_id, tp));
  const auto caller = reinterpret_cast<uintptr_t>(__builtin_return_address(0));
  const bool is_stepped = (clock_id == CLOCK_REALTIME || clock_id == CLOCK_MONOTONIC) &&
                          caller >= program.begin && caller < program.end;
  struct stat file = {};
  if (result == 0 && is_stepped && path != nullptr && ::stat(path, &file) == 0) {
    tp->tv_sec += file.st_size;
  }
  return result;
}
