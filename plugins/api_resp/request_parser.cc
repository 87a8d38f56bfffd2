#include "request_parser.h"

#include <algorithm>
#include <cstring>
#include <optional>
#include <utility>

#include "grey/glue/string_buffer.h"
#include "words.h"

namespace grey::resp {
namespace {

constexpr uint64_t kMostLine = 64 << 10;
constexpr int64_t kMostArguments = 1 << 20;
constexpr uint64_t kArgumentBytes = 64;  // that one takes beside its content
constexpr std::string_view kEnd = "\r\n";

}  // namespace

RequestParser::Outcome RequestParser::feed(ByteView bytes, uint64_t* taken) {
  *taken = 0;
  while (*taken < bytes.size) {
    const ByteView rest{bytes.data + *taken, bytes.size - *taken};
    uint64_t used = 0;
    const Outcome outcome = in_value_ ? read_value(rest, &used) : read_line(rest, &used);
    *taken += used;
    if (outcome != Outcome::need_more) return outcome;
  }
  return Outcome::need_more;
}

RequestParser::Outcome RequestParser::read_line(ByteView bytes, uint64_t* taken) {
  const std::string_view text = text_of(bytes);
  const size_t end = text.find('\n');
  *taken = end == std::string_view::npos ? text.size() : end + 1;
  line_.append(text.substr(0, *taken));
  if (line_.size() > kMostLine) return fail("line exceeds 64 KiB");
  if (end == std::string_view::npos) return Outcome::need_more;
  std::string line = std::exchange(line_, {});
  line.pop_back();
  if (line.ends_with('\r')) line.pop_back();
  if (wanted_ != 0) return begin_value(line);
  bytes_ = 0;
  arguments_.clear();
  return line.starts_with('*') ? begin_array(line) : read_words(line);
}

RequestParser::Outcome RequestParser::begin_array(std::string_view line) {
  const std::optional<int64_t> count = parse_whole(line.substr(1));
  if (!count || *count > kMostArguments) return fail("invalid multibulk length");
  wanted_ = static_cast<uint64_t>(std::max<int64_t>(*count, 0));
  return Outcome::need_more;
}

RequestParser::Outcome RequestParser::begin_value(std::string_view line) {
  if (!line.starts_with('$'))
    return fail("expected '$', got '" + printable(line.substr(0, 1)) + "'");
  const std::optional<int64_t> size = parse_whole(line.substr(1));
  if (!size || *size < 0) return fail("invalid bulk length");
  value_size_ = static_cast<uint64_t>(*size);
  if (value_size_ > most_bytes_ || bytes_ + value_size_ + kArgumentBytes > most_bytes_) {
    return fail("command exceeds " + std::to_string(most_bytes_) + " bytes");
  }
  bytes_ += value_size_ + kArgumentBytes;
  in_value_ = true;
  return Outcome::need_more;
}

// Memory grows with what has come, not with what was announced.
RequestParser::Outcome RequestParser::read_value(ByteView bytes, uint64_t* taken) {
  const uint64_t whole = value_size_ + kEnd.size();
  *taken = std::min(bytes.size, whole - value_.size());
  const bool at_once = *taken == whole;
  if (!at_once) {
    value_.append(text_of(ByteView{bytes.data, *taken}));
    if (value_.size() < whole) return Outcome::need_more;
  }
  in_value_ = false;
  const std::string_view text = at_once ? text_of(ByteView{bytes.data, whole}) : value_;
  if (text.substr(value_size_) != kEnd) return fail("value exceeds its declared length");
  if (at_once) return add(Buffer::copy_of(text.substr(0, value_size_)));
  value_.resize(value_size_);
  return add(StringOwner::wrap(std::exchange(value_, {})));
}

RequestParser::Outcome RequestParser::add(Buffer argument) {
  arguments_.push_back(std::move(argument));
  return --wanted_ == 0 ? Outcome::command : Outcome::need_more;
}

RequestParser::Outcome RequestParser::read_words(std::string_view line) {
  const auto words = split_words(line);
  if (!words) return fail("unbalanced quotes in request");
  if (words->empty()) return Outcome::need_more;
  // A web page can make a browser send a request here, whose body would be commands.
  const std::string first = lower_case(words->front());
  if (first == "post" || first == "host:") {
    fault_.clear();
    return Outcome::fault;
  }
  for (const std::string& word : *words) arguments_.push_back(Buffer::copy_of(word));
  return Outcome::command;
}

RequestParser::Outcome RequestParser::fail(std::string reason) {
  fault_ = "ERR Protocol error: " + std::move(reason);
  return Outcome::fault;
}

}  // namespace grey::resp
