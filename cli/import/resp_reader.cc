#include "import/resp_reader.h"

#include <algorithm>
#include <charconv>
#include <string_view>

namespace greyctl {
namespace {

constexpr size_t kRespReadBytes = 64 << 10;
constexpr size_t kLongestRespLine = 64 << 10;
constexpr int64_t kLongestRespString = 32 << 20;  // The upper bound of limits.value.
constexpr char kNotResp[] = "the server does not speak the Redis protocol";

int64_t resp_number(std::string_view digits) {
  int64_t number = 0;
  const char* const last = digits.data() + digits.size();
  const auto [end, error] = std::from_chars(digits.data(), last, number);
  if (error != std::errc() || end != last) throw SourceError(kNotResp);
  return number;
}

}  // namespace

RespReply RespReader::next() {
  using Kind = RespReply::Kind;
  const std::string line = take_line();
  if (line.empty()) throw SourceError(kNotResp);
  const char type = line[0];
  std::string rest = line.substr(1);
  if (type == '+') return {Kind::text, std::move(rest)};
  if (type == '-') return {Kind::error, std::move(rest)};
  const int64_t number = resp_number(rest);
  if (type == ':') return {Kind::integer, "", number};
  if ((type != '$' && type != '*') || number < -1) throw SourceError(kNotResp);
  if (number == -1) return {};
  if (type == '*') return {Kind::array, "", number};
  if (number > kLongestRespString) {
    for (auto left = static_cast<size_t>(number) + 2; left > 0;) {
      left -= take(std::min(left, kRespReadBytes)).size();
    }
    return {Kind::oversized, "", number};
  }
  std::string text = take(static_cast<size_t>(number));
  if (take(2) != "\r\n") throw SourceError(kNotResp);
  return {Kind::text, std::move(text)};
}

std::string RespReader::take_line() {
  size_t end = 0;
  while ((end = buffer_.find("\r\n", offset_)) == std::string::npos) {
    if (buffer_.size() - offset_ > kLongestRespLine) throw SourceError(kNotResp);
    read_more();
  }
  std::string line = take(end - offset_);
  offset_ += 2;
  return line;
}

std::string RespReader::take(size_t count) {
  while (buffer_.size() - offset_ < count) read_more();
  offset_ += count;
  return buffer_.substr(offset_ - count, count);
}

void RespReader::read_more() {
  buffer_.erase(0, std::exchange(offset_, 0));
  char piece[kRespReadBytes];
  const size_t count = source_(piece, sizeof piece);
  if (count == 0) throw SourceError("the server closed the connection");
  buffer_.append(piece, count);
}

}  // namespace greyctl
