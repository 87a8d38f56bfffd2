// Reads a shared object without mapping or running it. Safe for any bytes: a malformed file gives
// an error and bounded memory use.
#ifndef GREY_COMMON_ELF_READER_H_
#define GREY_COMMON_ELF_READER_H_

#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace grey {

// Errors are predicates that follow the file's name, such as "is not an ELF file".
class ElfReader {
 public:
  // Fills `out` from `offset`; false on an I/O error. Only called for ranges inside the file.
  using Read = std::function<bool(uint64_t offset, std::span<uint8_t> out)>;

  ElfReader(uint64_t size, Read read) : size_(size), read_(std::move(read)) {}

  // Checks the header and loads the section table. Returns an error, or an empty string.
  std::string open();
  // The header's e_machine, after open().
  uint16_t machine() const { return machine_; }

  // Up to `limit` bytes of the named section; empty if the file has no content for it. Sets
  // `problem` if the section exists but cannot be read.
  std::vector<uint8_t> section(std::string_view name, uint64_t limit, std::string* problem);

  // Whether the file exports `symbol`, whose name must start with "grey_". Sets `problem` if the
  // symbol table cannot be read.
  bool exports(std::string_view symbol, std::string* problem);

 private:
  struct Section {
    std::string name;
    uint32_t type = 0;
    uint32_t link = 0;
    uint64_t offset = 0;
    uint64_t size = 0;
    uint64_t entry_size = 0;
  };

  bool contains(uint64_t offset, uint64_t size) const;
  bool read(uint64_t offset, void* out, uint64_t size);
  std::string read_sections(uint64_t table_offset, uint64_t count, uint64_t names_index);
  std::string load_symbols();
  bool read_all(const Section& section, std::vector<uint8_t>* out);

  const uint64_t size_;
  const Read read_;
  uint16_t machine_ = 0;
  std::vector<Section> sections_;
  std::vector<std::string> exported_;
  bool symbols_loaded_ = false;
};

}  // namespace grey

#endif  // GREY_COMMON_ELF_READER_H_
