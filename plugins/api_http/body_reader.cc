#include "body_reader.h"

#include <algorithm>
#include <charconv>

namespace grey::http {
namespace {

bool is_token(std::string_view text) {
  constexpr std::string_view kMarks = "!#$%&'*+-.^_`|~";
  return !text.empty() && std::all_of(text.begin(), text.end(), [&](char c) {
    return (c >= '0' && c <= '9') || (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z') ||
           kMarks.find(c) != kMarks.npos;
  });
}

bool has_control(std::string_view text) {
  return std::any_of(text.begin(), text.end(), [](char c) {
    return c != '\t' && (static_cast<unsigned char>(c) < ' ' || c == 0x7F);
  });
}

}  // namespace

void BodyReader::expect(uint64_t length) {
  left_ = length;
  step_ = length == 0 ? Step::complete : Step::content;
  if (length > max_body_) too_large();
}

uint64_t BodyReader::feed(std::string_view input) {
  uint64_t used = 0;
  while (used < input.size() && !complete() && fault_.status == 0) {
    const std::string_view rest = input.substr(used);
    used += left_ != 0 ? take_content(rest) : take_line(rest);
  }
  return used;
}

// Memory is taken for what has arrived, not for what was announced; but the last step, to twice or
// more, is to the size that was announced.
uint64_t BodyReader::take_content(std::string_view input) {
  const std::string_view piece = input.substr(0, left_);
  const uint64_t needed = body_.size() + piece.size();
  if (needed > body_.capacity()) {
    const uint64_t expected = step_ == Step::content ? body_.size() + left_ : max_body_;
    const uint64_t next = std::max<uint64_t>(needed, 2 * body_.capacity());
    body_.reserve(2 * next > expected ? expected : next);
  }
  body_.append(piece);
  left_ -= piece.size();
  if (left_ == 0) step_ = step_ == Step::content ? Step::complete : Step::chunk_end;
  return piece.size();
}

uint64_t BodyReader::take_line(std::string_view input) {
  const size_t end = input.find('\n');
  const std::string_view piece = input.substr(0, end == input.npos ? end : end + 1);
  line_.append(piece);
  if (extra_ + line_.size() > max_extra_) {
    fault_ = {431, "too_large", "chunk extensions and trailers are too large"};
  } else if (end != input.npos) {
    end_line();
    line_.clear();
  }
  return piece.size();
}

// Strict about line breaks: a proxy may see another end in a bare one.
void BodyReader::end_line() {
  const bool good = line_.ends_with("\r\n");
  line_.resize(line_.size() - (good ? 2 : 1));
  if (!good || has_control(line_)) {
    malformed("a line of the chunked body is malformed");
  } else if (step_ == Step::size) {
    read_size();
  } else if (line_.empty()) {
    step_ = step_ == Step::chunk_end ? Step::size : Step::complete;
  } else if (step_ == Step::chunk_end) {
    malformed("a chunk is longer than its declared size");
  } else {
    extra_ += line_.size();
    const size_t colon = line_.find(':');
    if (colon == line_.npos || !is_token(std::string_view(line_).substr(0, colon))) {
      malformed("malformed trailer after the last chunk");
    }
  }
}

void BodyReader::read_size() {
  const char* const end = line_.data() + line_.size();
  const auto [behind, error] = std::from_chars(line_.data(), end, left_, 16);
  std::string_view extension(behind, static_cast<size_t>(end - behind));
  extra_ += extension.size();
  extension.remove_prefix(std::min(extension.find_first_not_of(" \t"), extension.size()));
  if (error != std::errc() || (behind != end && !extension.starts_with(';'))) {
    left_ = 0;
    malformed("a chunk's size is malformed");
  } else if (left_ > max_body_ - body_.size()) {
    too_large();
  } else {
    step_ = left_ == 0 ? Step::trailer : Step::chunk;
  }
}

void BodyReader::malformed(const char* why) {
  fault_ = {400, "bad_request", why};
}

void BodyReader::too_large() {
  fault_ = {413, "too_large", "the body is larger than " + std::to_string(max_body_) + " bytes"};
}

}  // namespace grey::http
