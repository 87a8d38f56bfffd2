#include "host/log_sink.h"

#include <time.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <string>

#include "grey/common/text.h"
#include "host/log_text.h"

namespace greyd {
namespace {

constexpr const char* kNames[] = {"trace", "debug", "info", "warning", "error"};
constexpr const char* kPaddedNames[] = {"TRACE", "DEBUG", "INFO ", "WARN ", "ERROR"};

uint32_t index_of(grey::LogLevel level) {
  return std::min<uint32_t>(static_cast<uint32_t>(level), 4);
}

// "2026-01-31T12:00:00.123Z"
std::string time_text() {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  const auto ms = std::chrono::duration_cast<std::chrono::milliseconds>(now).count();
  const time_t seconds = static_cast<time_t>(ms / 1000);
  tm parts{};
  ::gmtime_r(&seconds, &parts);
  char date[32];
  const size_t size = std::strftime(date, sizeof(date), "%Y-%m-%dT%H:%M:%S", &parts);
  char text[48];
  std::snprintf(text, sizeof(text), "%.*s.%03dZ", static_cast<int>(size), date,
                static_cast<int>(ms % 1000));
  return text;
}

std::string line_of(LogFormat format, grey::LogLevel level, std::string_view logger,
                    std::string_view message) {
  const uint32_t index = index_of(level);
  std::string line;
  if (format == LogFormat::json) {
    line.append("{\"time\":\"").append(time_text());
    line.append("\",\"level\":\"").append(kNames[index]).append("\",\"logger\":\"");
    grey::append_json_escaped(line, logger);
    line.append("\",\"message\":\"");
    grey::append_json_escaped(line, message);
    line.append("\"}\n");
  } else {
    line.append(time_text()).append(" ").append(kPaddedNames[index]).append(" [");
    append_one_line(line, logger);
    line.append("] ");
    append_one_line(line, message);
    line.append("\n");
  }
  return line;
}

LogWriterOptions writer_options(const LogOptions& options,
                                const std::shared_ptr<std::atomic<LogFormat>>& format) {
  const auto dropped_line = [format](uint64_t count) {
    return line_of(
        *format, grey::LogLevel::warning, "log",
        std::to_string(count) + " lines dropped: the log output was blocked or its disk was full");
  };
  return {options.fd, options.queue_lines, dropped_line};
}

}  // namespace

LogSink::LogSink(const LogOptions& options)
    : format_(std::make_shared<std::atomic<LogFormat>>(options.format)),
      level_(index_of(options.level)),
      writer_(writer_options(options, format_)) {}

void LogSink::set_level(grey::LogLevel level) {
  level_.store(index_of(level), std::memory_order_relaxed);
}

bool LogSink::enabled(grey::LogLevel level) const {
  return index_of(level) >= level_.load(std::memory_order_relaxed);
}

void LogSink::write(grey::LogLevel level, std::string_view logger, std::string_view message) {
  if (enabled(level)) write_always(level, logger, message);
}

void LogSink::write_always(grey::LogLevel level, std::string_view logger,
                           std::string_view message) {
  writer_.write(line_of(*format_, level, logger, message));
}

LogFormat log_format_of(std::string_view text) {
  return text == "json" ? LogFormat::json : LogFormat::text;
}

bool parse_log_level(std::string_view text, grey::LogLevel* level) {
  if (text == "warn") text = "warning";
  for (uint32_t i = 0; i < 5; ++i) {
    if (text != kNames[i]) continue;
    *level = static_cast<grey::LogLevel>(i);
    return true;
  }
  return false;
}

}  // namespace greyd
