#include "plain_request.h"

#include <algorithm>
#include <optional>

#include "target.h"

namespace grey::http {
namespace {

constexpr uint64_t kMostHead = 4096;
constexpr std::string_view kHttpVersion = " HTTP/1.1";
constexpr std::string_view kLineEnd = "\r\n";

bool is_visible(char c) {
  return c > ' ' && c < '\x7f';
}

// `lower` in any case.
bool is_name(std::string_view name, std::string_view lower) {
  return std::equal(name.begin(), name.end(), lower.begin(), lower.end(), [](char a, char b) {
    return (a >= 'A' && a <= 'Z' ? a + ('a' - 'A') : a) == b;
  });
}

// Up to a line's end, which is taken too. Nothing where the line is not whole, is empty, or holds
// anything but visible characters and spaces.
std::optional<std::string_view> take_line(std::string_view* text) {
  const auto end =
      std::find_if(text->begin(), text->end(), [](char c) { return c != ' ' && !is_visible(c); });
  const auto size = static_cast<size_t>(end - text->begin());
  if (size == 0 || !text->substr(size).starts_with(kLineEnd)) return std::nullopt;
  const std::string_view line = text->substr(0, size);
  text->remove_prefix(size + kLineEnd.size());
  return line;
}

std::string_view trim(std::string_view value) {
  while (value.starts_with(' ')) value.remove_prefix(1);
  while (value.ends_with(' ')) value.remove_suffix(1);
  return value;
}

bool read_start(std::string_view line, Request* request) {
  request->method = line.starts_with("GET /")   ? Method::get
                    : line.starts_with("PUT /") ? Method::put
                                                : Method::other;
  if (request->method == Method::other || !line.ends_with(kHttpVersion)) return false;
  const std::string_view target = line.substr(4, line.size() - 4 - kHttpVersion.size());
  if (target.find(' ') != target.npos) return false;  // take_line() has checked the rest
  request->target = target;
  return true;
}

// A field that is there twice is left to the careful way.
bool read_field(std::string_view line, Request* request, std::optional<uint64_t>* length) {
  const size_t colon = line.find(':');
  if (colon == line.npos) return false;
  const std::string_view name = line.substr(0, colon);
  const std::string_view value = trim(line.substr(colon + 1));
  if (is_name(name, "content-length")) {
    const bool first = !*length;
    *length = parse_number(value);
    return first && *length;
  }
  if (is_name(name, "host")) return !std::exchange(request->host, std::string(value));
  if (is_name(name, "authorization"))
    return !std::exchange(request->authorization, std::string(value));
  if (is_name(name, "accept")) return !std::exchange(request->accept, std::string(value));
  return is_name(name, "user-agent") || is_name(name, "accept-encoding");
}

}  // namespace

bool read_plain_request(std::string_view text, const ParserLimits& limits, Request* request,
                        uint64_t* taken) {
  // Well below what is refused, so that it does not matter how that counts.
  std::string_view rest = text.substr(0, std::min<uint64_t>(kMostHead, limits.header_bytes / 2));
  const size_t head_limit = rest.size();
  const auto start = take_line(&rest);
  if (!start || !read_start(*start, request)) return false;
  std::optional<uint64_t> length;
  while (!rest.starts_with(kLineEnd)) {
    const auto line = take_line(&rest);
    if (!line || !read_field(*line, request, &length)) return false;
  }
  const size_t head = head_limit - rest.size() + kLineEnd.size();
  const uint64_t body = length.value_or(0);
  if (body > limits.body_bytes || text.size() - head < body) return false;
  if (body != 0) request->body = Buffer::copy_of(text.substr(head, body));
  request->held_bytes = request->target.capacity() + body;
  *taken = head + body;
  return true;
}

}  // namespace grey::http
