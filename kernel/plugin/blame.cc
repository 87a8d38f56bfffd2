#include "plugin/blame.h"

#include <execinfo.h>
#include <link.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <csignal>
#include <cstdint>
#include <cstring>
#include <iterator>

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

void on_fatal(int signal_number) {
  const char* plugin = plugin_on_stack();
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

const char* plugin_on_stack() {
  void* frames[kMostFrames];
  const int count = ::backtrace(frames, kMostFrames);
  for (int i = 0; i < count; ++i) {
    const auto address = reinterpret_cast<uintptr_t>(frames[i]);
    for (size_t code = 0; code < code_count; ++code) {
      if (address >= codes[code].begin && address < codes[code].end) return codes[code].plugin;
    }
  }
  return nullptr;
}

void tell_fatal_signals() {
#ifdef __SANITIZE_ADDRESS__
  return;  // it says more itself
#endif
  void* frame;
  (void)::backtrace(&frame, 1);  // the first call allocates
  struct sigaction action {};
  action.sa_handler = on_fatal;
  action.sa_flags = static_cast<int>(SA_RESETHAND | SA_NODEFER);
  for (const int signal_number : kFatal) {
    signal_texts[signal_number] = ::strsignal(signal_number);
    ::sigaction(signal_number, &action, nullptr);
  }
}

}  // namespace greyd
