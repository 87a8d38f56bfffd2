#include "lmdb_mapped_read.h"

#include <sys/mman.h>
#include <unistd.h>

#include <csignal>
#include <cstdint>
#include <utility>

namespace grey::lmdb {
namespace {

thread_local std::atomic<bool>* bus_error_flag = nullptr;
struct sigaction previous_bus_action;
size_t memory_page_bytes = 0;

void on_bus_error(int number, siginfo_t* info, void*) {
  if (bus_error_flag && info->si_code == BUS_ADRERR) {
    char* address = static_cast<char*>(info->si_addr);
    char* page = address - reinterpret_cast<uintptr_t>(address) % memory_page_bytes;
    bus_error_flag->store(true);
    constexpr int kFlags = MAP_FIXED | MAP_PRIVATE | MAP_ANONYMOUS;
    if (::mmap(page, memory_page_bytes, PROT_READ, kFlags, -1, 0) == page) return;
  }
  ::sigaction(number, &previous_bus_action, nullptr);
  (void)::raise(number);
}

// Plugins are never unloaded, so the handler stays.
bool install_bus_handler() {
  memory_page_bytes = static_cast<size_t>(::sysconf(_SC_PAGESIZE));
  struct sigaction action = {};
  action.sa_sigaction = on_bus_error;
  action.sa_flags = SA_SIGINFO | SA_ONSTACK;
  return ::sigaction(SIGBUS, &action, &previous_bus_action) == 0;
}

}  // namespace

MappedRead::MappedRead(std::atomic<bool>* faulted)
    : outer_(std::exchange(bus_error_flag, faulted)) {
  [[maybe_unused]] static const bool installed = install_bus_handler();
}

MappedRead::~MappedRead() {
  bus_error_flag = outer_;
}

}  // namespace grey::lmdb
