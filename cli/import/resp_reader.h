// Reads the replies of a Redis server (RESP2).
#ifndef GREY_CLI_IMPORT_RESP_READER_H_
#define GREY_CLI_IMPORT_RESP_READER_H_

#include <cstdint>
#include <string>
#include <utility>

#include "import/record.h"

namespace greyctl {

struct RespReply {
  enum class Kind { text, error, integer, array, nil, oversized };
  Kind kind = Kind::nil;
  std::string text;    // Of a simple string, a bulk string or an error.
  int64_t number = 0;  // An integer, or the length of an array or an oversized string.
};

class RespReader {
 public:
  explicit RespReader(ByteSource source) : source_(std::move(source)) {}

  // The elements of an array follow it as separate replies. A string too long for any cluster is
  // discarded. Throws SourceError if the input ends or is not RESP.
  RespReply next();

 private:
  std::string take_line();
  std::string take(size_t count);
  void read_more();

  ByteSource source_;
  std::string buffer_;
  size_t offset_ = 0;
};

}  // namespace greyctl

#endif  // GREY_CLI_IMPORT_RESP_READER_H_
