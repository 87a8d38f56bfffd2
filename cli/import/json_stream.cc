#include "import/json_stream.h"

#include <algorithm>
#include <utility>

#include "encoding.h"
#include "grey/common/text.h"

namespace greyctl {
namespace {

constexpr size_t kJsonReadBytes = 64 << 10;
constexpr size_t kLookaheadBytes = 256;
// The largest value that a cluster can store is 43 MiB in base64, and the parser holds it twice.
constexpr size_t kParserMemoryBytes = 192 << 20;

// `rest` starts at the byte that the parser rejected.
const char* syntax_hint(std::string_view rest) {
  if (rest.starts_with("\u201C") || rest.starts_with("\u201D")) return "; use straight quotes";
  const bool is_text = rest.empty() || grey::utf8_sequence_length(rest) > 0;
  return is_text ? "" : "; the text must be UTF-8 or UTF-16";
}
constexpr char kTruncated[] = "the input ends in the middle of the JSON; is it truncated?";

}  // namespace

void* JsonStream::BoundedMemory::do_allocate(size_t size, size_t /*alignment*/) {
  if (size > kParserMemoryBytes - used_) throw SourceError("the record is too large");
  used_ += size;
  return ::operator new(size);
}

void JsonStream::BoundedMemory::do_deallocate(void* block, size_t size, size_t /*alignment*/) {
  used_ -= size;
  ::operator delete(block);
}

bool JsonStream::BoundedMemory::do_is_equal(const memory_resource& other) const noexcept {
  return this == &other;
}

JsonStream::JsonStream(ByteSource source)
    : source_(std::move(source)), parser_(&memory_, boost::json::parse_options()) {}

std::string_view JsonStream::peek() {
  do {
    consume(std::min(unread().find_first_not_of(" \t\r\n"), unread().size()));
  } while (unread().size() < kLookaheadBytes && refill());
  return unread();
}

bool JsonStream::accept(std::string_view token) {
  if (!peek().starts_with(token)) return false;
  consume(token.size());
  return true;
}

void JsonStream::expect(std::string_view token) {
  if (accept(token)) return;
  if (at_end()) throw SourceError(kTruncated);
  throw SourceError("expected '" + std::string(token) + "' but found '" +
                    escape_for_display(peek().substr(0, 1)) + "'");
}

void JsonStream::skip_line() {
  do {
    consume(std::min(unread().find('\n'), unread().size()));
  } while (unread().empty() && refill());
}

boost::json::value JsonStream::parse(bool stops_at_line_end) {
  parser_.reset(&memory_);
  while (!parser_.done()) {
    if (unread().empty() && !refill()) throw SourceError(kTruncated);
    const std::string_view piece =
        stops_at_line_end ? unread().substr(0, unread().find('\n')) : unread();
    if (piece.empty()) throw SourceError("the line ends in the middle of the JSON");
    boost::json::error_code error;
    consume(parser_.write_some(piece.data(), piece.size(), error));
    if (!error) continue;
    throw SourceError("invalid JSON: " + error.message() + syntax_hint(unread()));
  }
  return parser_.release();
}

bool JsonStream::refill() {
  if (has_ended_) return false;
  buffer_.erase(0, std::exchange(offset_, 0));
  const size_t kept = buffer_.size();
  buffer_.resize(kept + kJsonReadBytes);
  buffer_.resize(kept + source_(buffer_.data() + kept, kJsonReadBytes));
  has_ended_ = buffer_.size() == kept;
  return !has_ended_;
}

void JsonStream::consume(size_t count) {
  line_ += static_cast<uint64_t>(std::ranges::count(unread().substr(0, count), '\n'));
  offset_ += count;
}

}  // namespace greyctl
