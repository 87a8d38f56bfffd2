// Temporary storage for more data than fits in memory.
#ifndef GREY_CLI_CHAIN_SCRATCH_H_
#define GREY_CLI_CHAIN_SCRATCH_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

namespace greyctl {

// An append-only sequence of bytes. Its methods throw Failure.
class Scratch {
 public:
  virtual ~Scratch() = default;

  virtual void append(std::string_view bytes) = 0;
  // The range must have been appended.
  virtual void read(uint64_t offset, size_t size, char* out) = 0;
  virtual uint64_t size() const = 0;
};

using ScratchFactory = std::function<std::shared_ptr<Scratch>()>;

// Files without names, which other users cannot read and which vanish with the process.
ScratchFactory scratch_files(std::string directory);

}  // namespace greyctl

#endif  // GREY_CLI_CHAIN_SCRATCH_H_
