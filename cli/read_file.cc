#include "read_file.h"

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <memory>

namespace greyctl {

FileText read_file(const std::string& path, size_t max_bytes) {
  FileText file;
  const std::unique_ptr<FILE, int (*)(FILE*)> stream(std::fopen(path.c_str(), "rbe"), &std::fclose);
  if (stream) {
    file.text.resize(max_bytes + 1);
    file.text.resize(std::fread(file.text.data(), 1, file.text.size(), stream.get()));
  }
  if (!stream || std::ferror(stream.get())) {
    file.is_missing = errno == ENOENT;
    file.is_forbidden = errno == EACCES || errno == EPERM;
    file.error = std::strerror(errno);
  } else if (file.text.size() > max_bytes) {
    file.error = "the file is too large";
  }
  if (!file.error.empty()) file.text.clear();
  return file;
}

}  // namespace greyctl
