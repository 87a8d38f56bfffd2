#include "offline/line_report.h"

#include <unistd.h>

#include <cerrno>

#include "grey/common/text.h"
#include "host/system_clock.h"

namespace greyd {
namespace {

constexpr uint64_t kProgressNs = 100'000'000;

}  // namespace

void JsonLine::add(std::string_view name, std::string_view json) {
  if (!members_.empty()) members_ += ',';
  members_ += grey::json_string(name) + ":";
  members_ += json;
}

JsonLine& JsonLine::text(std::string_view name, std::string_view value) {
  add(name, grey::json_string(value));
  return *this;
}

JsonLine& JsonLine::number(std::string_view name, uint64_t value) {
  add(name, std::to_string(value));
  return *this;
}

JsonLine& JsonLine::flag(std::string_view name, bool value) {
  add(name, value ? "true" : "false");
  return *this;
}

void LineReport::say(const JsonLine& line) {
  const std::lock_guard lock(mutex_);
  write(line.str());
}

void LineReport::progress(std::string_view what, uint64_t done, uint64_t total) {
  const std::lock_guard lock(mutex_);
  const uint64_t now = monotonic_now_ns();
  const bool complete = total != 0 && done >= total;
  if (what == last_what_ && !complete && now - last_ns_ < kProgressNs) return;
  last_what_ = what;
  last_ns_ = now;
  write(JsonLine("progress").text("what", what).number("done", done).number("total", total).str());
}

int LineReport::end(int exit, std::string_view message) {
  say(JsonLine("end").number("exit", static_cast<uint64_t>(exit)).text("message", message));
  return exit;
}

void LineReport::write(const std::string& line) {
  std::string_view rest = line;
  while (!rest.empty()) {
    const ssize_t wrote = ::write(fd_, rest.data(), rest.size());
    if (wrote < 0 && errno == EINTR) continue;
    if (wrote < 0) return;
    rest.remove_prefix(static_cast<size_t>(wrote));
  }
}

}  // namespace greyd
