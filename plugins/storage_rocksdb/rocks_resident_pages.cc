#include "rocks_resident_pages.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>

namespace grey::rocks {

ResidentPages::ResidentPages(const std::string& path) {
  const int file = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (file < 0) return;
  struct stat facts {};
  // For another user's file, mincore() reports every page as resident.
  if (::fstat(file, &facts) == 0 && (facts.st_uid == ::geteuid() || ::geteuid() == 0)) {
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
  if (mapping_) ::munmap(mapping_, file_bytes_);
}

bool ResidentPages::contain(uint64_t offset, size_t size) const {
  if (size > kLargestRange || offset >= file_bytes_ || size > file_bytes_ - offset) return false;
  static const auto page_bytes = static_cast<size_t>(::sysconf(_SC_PAGESIZE));
  constexpr size_t kSmallestPageBytes = 4096;
  std::array<unsigned char, kLargestRange / kSmallestPageBytes + 1> pages{};
  pages.fill(1);
  const size_t before = offset % page_bytes;
  return ::mincore(mapping_ + offset - before, before + size, pages.data()) == 0 &&
         std::all_of(pages.begin(), pages.end(), [](unsigned char page) { return page % 2 == 1; });
}

}  // namespace grey::rocks
