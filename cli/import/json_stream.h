// Reads JSON of any length piece by piece, in bounded memory.
#ifndef GREY_CLI_IMPORT_JSON_STREAM_H_
#define GREY_CLI_IMPORT_JSON_STREAM_H_

#include <boost/json/memory_resource.hpp>
#include <boost/json/stream_parser.hpp>
#include <boost/json/value.hpp>
#include <string>
#include <string_view>

#include "import/record.h"

namespace greyctl {

// The caller steps over the punctuation of the outer lists and objects, and Boost.JSON parses each
// value inside them. Every method skips leading whitespace, and throws SourceError for bad input.
class JsonStream {
 public:
  explicit JsonStream(ByteSource source);

  // The next bytes, without consuming them: at least 256 unless the input ends earlier.
  std::string_view peek();
  bool at_end() { return peek().empty(); }

  // Consumes `token` if it is next.
  bool accept(std::string_view token);
  void expect(std::string_view token);

  // Consumes one value, which must not outlive the stream.
  boost::json::value value() { return parse(false); }
  // The same, but it never reads past the end of the line.
  boost::json::value value_in_line() { return parse(true); }
  // Consumes the rest of the current line, whatever it holds.
  void skip_line();

  // The line of the next unread byte, counted from 1.
  uint64_t line() const { return line_; }

 private:
  // Throws SourceError when the parser and its values together exceed a fixed size.
  class BoundedMemory final : public boost::json::memory_resource {
    void* do_allocate(size_t size, size_t alignment) override;
    void do_deallocate(void* block, size_t size, size_t alignment) override;
    bool do_is_equal(const memory_resource& other) const noexcept override;

    size_t used_ = 0;
  };

  std::string_view unread() const { return std::string_view(buffer_).substr(offset_); }
  boost::json::value parse(bool stops_at_line_end);
  bool refill();
  void consume(size_t count);

  ByteSource source_;
  std::string buffer_;
  size_t offset_ = 0;
  bool has_ended_ = false;
  uint64_t line_ = 1;
  BoundedMemory memory_;
  boost::json::stream_parser parser_;
};

}  // namespace greyctl

#endif  // GREY_CLI_IMPORT_JSON_STREAM_H_
