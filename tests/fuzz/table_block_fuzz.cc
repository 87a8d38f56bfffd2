// libFuzzer target: a data block of a RocksDB table, with a valid checksum.
#include <cstdlib>
#include <string>

#include "grey/glue/wire.h"
#include "point_reads/block_search.h"

// The input has the compression type, the length of the key, the key and the block.
extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size < 2 || size < 2U + data[1] % 8) return 0;
  const std::string_view input(reinterpret_cast<const char*>(data) + 2, size - 2);
  const std::string_view key = input.substr(0, data[1] % 8);
  const auto compression = static_cast<uint8_t>(data[0] % 8);
  std::string block(input.substr(key.size()));
  if (compression == 0) grey::WireWriter<>(&block).number(uint32_t{1});  // the count of restarts
  const uint32_t checksum = grey::rocks::block_checksum(block, compression);
  grey::WireWriter<> trailer(&block);
  trailer.number(compression);
  trailer.number(checksum);

  grey::rocks::BlockSearch search;
  const auto value = search.find(block, key);
  if (value && compression == 0 && block.find(*value) == std::string::npos) std::abort();
  block.back() = static_cast<char>(block.back() ^ 1);
  if (search.find(block, key)) std::abort();
  return 0;
}
