#include "rocks_resident_pages.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>

namespace grey::rocks {
namespace {

size_t offset_in_page(uint64_t offset) {
  static const auto page_bytes = static_cast<size_t>(::sysconf(_SC_PAGESIZE));
  return offset % page_bytes;
}

bool has_unlimited_address_space() {
  rlimit limit{};
  return ::getrlimit(RLIMIT_AS, &limit) == 0 && limit.rlim_cur == RLIM_INFINITY;
}

// mincore() reports every page as resident in gVisor, and for a file that the process cannot write.
bool reports_missing_pages(int file) {
  constexpr off_t kBeyondAnyTable = off_t{1} << 40;
  void* page = ::mmap(nullptr, 1, PROT_NONE, MAP_SHARED, file, kBeyondAnyTable);
  if (page == MAP_FAILED) return false;
  unsigned char resident = 1;
  const bool missing = ::mincore(page, 1, &resident) == 0 && resident % 2 == 0;
  ::munmap(page, 1);
  return missing;
}

}  // namespace

ResidentPages::ResidentPages(const std::string& path) : path_(path) {
  const int file = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (file < 0) return;
  struct stat facts {};
  if (has_unlimited_address_space() && reports_missing_pages(file) && ::fstat(file, &facts) == 0) {
    const auto bytes = static_cast<size_t>(facts.st_size);
    void* mapping = ::mmap(nullptr, bytes, PROT_NONE, MAP_SHARED, file, 0);
    if (mapping != MAP_FAILED) {
      mapping_ = static_cast<char*>(mapping);
      file_bytes_ = bytes;
    }
  }
  ::close(file);
}

ResidentPages::~ResidentPages() {
  if (direct_ >= 0) ::close(direct_);
  if (mapping_) ::munmap(mapping_, file_bytes_);
}

bool ResidentPages::covers(uint64_t offset, size_t size) const {
  return size <= kLargestRange && offset < file_bytes_ && size <= file_bytes_ - offset;
}

bool ResidentPages::contain(uint64_t offset, size_t size) const {
  if (!covers(offset, size)) return false;
  constexpr size_t kSmallestPageBytes = 4096;
  std::array<unsigned char, kLargestRange / kSmallestPageBytes + 1> pages{};
  pages.fill(1);
  const size_t before = offset_in_page(offset);
  return ::mincore(mapping_ + offset - before, before + size, pages.data()) == 0 &&
         std::all_of(pages.begin(), pages.end(), [](unsigned char page) { return page % 2 == 1; });
}

void ResidentPages::prefetch(uint64_t offset, size_t size) const {
  const size_t before = offset_in_page(offset);
  (void)::madvise(mapping_ + offset - before, before + size, MADV_WILLNEED);
}

int ResidentPages::direct_descriptor() const {
  std::call_once(opened_,
                 [this] { direct_ = ::open(path_.c_str(), O_RDONLY | O_CLOEXEC | O_DIRECT); });
  return direct_;
}

}  // namespace grey::rocks
