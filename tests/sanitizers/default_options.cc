// Linked into every program of a sanitizer build, so that a report is fatal however the program is
// started. The exit status is one that no Grey program uses: tests often expect the default, 1.

#undef _FORTIFY_SOURCE  // it would turn longjmp into __longjmp_chk
#include <csetjmp>

// NOLINTBEGIN(bugprone-reserved-identifier): the sanitizers look for these names
#pragma GCC visibility push(default)
extern "C" {

// GCC 12's LeakSanitizer can misjudge the size of a plugin's thread-local storage and crash at
// exit, unless intercept_tls_get_addr is off.
const char* __asan_default_options() {
  return "exitcode=86:intercept_tls_get_addr=0";
}

const char* __ubsan_default_options() {
  return "exitcode=86:print_stacktrace=1";
}

const char* __tsan_default_options() {
  return "exitcode=86:halt_on_error=1";
}

// The system's Lua raises errors with this function, which GCC 12's TSan does not intercept. TSan's
// copy of the call stack would grow with each error, until the process runs out of memory.
[[noreturn]] void __longjmp_chk(std::jmp_buf target, int value) {
  std::longjmp(target, value);
}
}
#pragma GCC visibility pop
// NOLINTEND(bugprone-reserved-identifier)
