#include "plugin/blame.h"

#include <execinfo.h>
#include <link.h>
#include <sys/uio.h>
#include <ucontext.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <csignal>
#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <iterator>

#include "host/running_task.h"

namespace greyd {
namespace {

constexpr size_t kMostPlugins = 64;
constexpr int kMostFrames = 64;
constexpr int kFatal[] = {SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGABRT};

// A signal handler may neither allocate nor wait: entries are only added, and stay.
struct Code {
  char plugin[64];
  uintptr_t begin;
  uintptr_t end;
};
Code codes[kMostPlugins];
std::atomic<size_t> code_count{0};
const char* signal_texts[NSIG];  // filled in advance: strsignal() is not async-signal-safe

iovec part(const char* text) {
  return {const_cast<char*>(text), std::strlen(text)};
}

// After a call through a bad function pointer, the unwinder would fault at that address too. This
// makes it start at the caller.
void skip_bad_call([[maybe_unused]] const siginfo_t& info, [[maybe_unused]] mcontext_t* registers) {
  [[maybe_unused]] const auto address = reinterpret_cast<uintptr_t>(info.si_addr);
  if (info.si_signo != SIGSEGV || info.si_code <= 0) return;
#if defined(__x86_64__)
  greg_t* const values = registers->gregs;
  if (static_cast<uintptr_t>(values[REG_RIP]) != address) return;
  values[REG_RIP] = *reinterpret_cast<const greg_t*>(values[REG_RSP]) - 1;
  values[REG_RSP] += sizeof(greg_t);
#elif defined(__aarch64__)
  if (registers->pc == address) registers->pc = registers->regs[30] - 4;
#endif
}

void on_fatal(int signal_number, siginfo_t* info, void* context) {
  mcontext_t* registers = &static_cast<ucontext_t*>(context)->uc_mcontext;
  skip_bad_call(*info, registers);
  const char* plugin = plugin_on_stack();
  void* frames[kMostFrames];
  const int frame_count = ::backtrace(frames, kMostFrames);
  const iovec heading = part("greyd: backtrace (resolve it with addr2line -Cfe FILE OFFSET):\n");
  (void)!::writev(STDERR_FILENO, &heading, 1);
  ::backtrace_symbols_fd(frames, frame_count, STDERR_FILENO);
  const char* reason = signal_texts[signal_number];
  // Whoever reads along finds the whole sentence or nothing: it is written at once.
  iovec parts[] = {part("greyd: "),
                   part(plugin ? "the plugin " : "the process"),
                   part(plugin ? plugin : ""),
                   part(plugin ? " has ended the process: " : " ends: "),
                   part(reason ? reason : "a fatal signal"),
                   part("\n")};
  (void)!::writev(STDERR_FILENO, parts, std::size(parts));
  // The handler is gone (SA_RESETHAND): this time it ends the process, with a core where one is
  // wanted.
  ::raise(signal_number);
}

pid_t daemon_pid = 0;  // a plugin's child process may call exit()

// With the status 0, systemd would not restart the node.
void on_exit_call() {
  const char* plugin = ::getpid() == daemon_pid ? plugin_on_stack() : nullptr;
  if (!plugin) return;
  iovec parts[] = {part("greyd: the plugin "), part(plugin),
                   part(" has ended the process: it called exit()\n")};
  (void)!::writev(STDERR_FILENO, parts, std::size(parts));
  std::_Exit(1);
}

}  // namespace

void note_plugin_code(const std::string& plugin, const void* address) {
  Code code{};
  plugin.copy(code.plugin, sizeof(code.plugin) - 1);
  code.begin = reinterpret_cast<uintptr_t>(address);
  const auto find = [](dl_phdr_info* info, size_t, void* out) {
    auto* found = static_cast<Code*>(out);
    uintptr_t begin = UINTPTR_MAX, end = 0;
    for (int i = 0; i < info->dlpi_phnum; ++i) {
      const auto& segment = info->dlpi_phdr[i];
      if (segment.p_type != PT_LOAD) continue;
      begin = std::min<uintptr_t>(begin, info->dlpi_addr + segment.p_vaddr);
      end = std::max<uintptr_t>(end, info->dlpi_addr + segment.p_vaddr + segment.p_memsz);
    }
    if (found->begin < begin || found->begin >= end) return 0;
    found->begin = begin;
    found->end = end;
    return 1;
  };
  if (::dl_iterate_phdr(find, &code) == 0 || code_count == kMostPlugins) return;
  codes[code_count] = code;
  ++code_count;
}

const char* plugin_at(const void* place) {
  const auto address = reinterpret_cast<uintptr_t>(place);
  for (size_t code = 0; code < code_count; ++code) {
    if (address >= codes[code].begin && address < codes[code].end) return codes[code].plugin;
  }
  return nullptr;
}

const char* plugin_on_stack() {
  void* frames[kMostFrames];
  const int count = ::backtrace(frames, kMostFrames);
  for (int i = 0; i < count; ++i) {
    if (const char* plugin = plugin_at(frames[i])) return plugin;
  }
  return plugin_at(running_task_table);
}

void tell_fatal_signals() {
#ifdef __SANITIZE_ADDRESS__
  return;  // it says more itself
#endif
  void* frame;
  (void)::backtrace(&frame, 1);  // the first call allocates
  daemon_pid = ::getpid();
  (void)std::atexit(on_exit_call);
  struct sigaction action {};
  action.sa_sigaction = on_fatal;
  action.sa_flags = static_cast<int>(SA_RESETHAND | SA_NODEFER | SA_SIGINFO | SA_ONSTACK);
  for (const int signal_number : kFatal) {
    signal_texts[signal_number] = ::strsignal(signal_number);
    ::sigaction(signal_number, &action, nullptr);
  }
}

}  // namespace greyd
