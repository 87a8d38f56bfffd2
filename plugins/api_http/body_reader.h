// The body of a request: as long as was announced, or in chunks (RFC 9112, 7.1).
#ifndef GREY_PLUGINS_API_HTTP_BODY_READER_H_
#define GREY_PLUGINS_API_HTTP_BODY_READER_H_

#include <cstdint>
#include <string>
#include <string_view>

#include "request.h"

namespace grey::http {

// Chunk extensions and trailer fields are read and forgotten: nothing here looks at them, so none
// ever acts as a header field.
class BodyReader {
 public:
  // At most `body_bytes` of body, and `extra_bytes` of extensions and trailer fields.
  BodyReader(uint64_t body_bytes, uint64_t extra_bytes)
      : max_body_(body_bytes), max_extra_(extra_bytes) {}

  // One of the two, once.
  void expect(uint64_t length);
  void expect_chunks() { step_ = Step::size; }

  // Takes what belongs to the body; returns how much that is.
  uint64_t feed(std::string_view input);
  bool complete() const { return step_ == Step::complete; }
  const ParseFault& fault() const { return fault_; }

  uint64_t held_bytes() const { return body_.capacity() + line_.capacity(); }
  // Of the body, as far as its size has been announced.
  uint64_t expected_bytes() const { return body_.size() + left_; }
  std::string take() { return std::move(body_); }

 private:
  // What is read next: the whole body, or a part of the chunked coding.
  enum class Step { content, size, chunk, chunk_end, trailer, complete };

  uint64_t take_content(std::string_view input);
  uint64_t take_line(std::string_view input);
  void end_line();
  void read_size();
  void malformed(const char* why);
  void too_large();

  const uint64_t max_body_;
  const uint64_t max_extra_;
  Step step_ = Step::complete;
  uint64_t left_ = 0;   // of the content or chunk
  uint64_t extra_ = 0;  // read so far
  std::string line_;    // that is not whole yet
  std::string body_;
  ParseFault fault_;
};

}  // namespace grey::http

#endif  // GREY_PLUGINS_API_HTTP_BODY_READER_H_
