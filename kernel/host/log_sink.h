// Where all log lines go: stderr, as text or as JSON lines.
#ifndef GREY_KERNEL_HOST_LOG_SINK_H_
#define GREY_KERNEL_HOST_LOG_SINK_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>

#include "grey/host.h"
#include "host/log_writer.h"

namespace greyd {

enum class LogFormat { text, json };

struct LogOptions {
  LogFormat format = LogFormat::text;
  grey::LogLevel level = grey::LogLevel::info;
  int fd = 2;                 // see LogWriterOptions
  size_t queue_lines = 4096;  // that wait for whoever reads them
};

// Text: `2026-01-31T12:00:00.123Z INFO  [raft] message`, control characters escaped, so that one
// message is one line. JSON: {"time":"...","level":"info","logger":"raft","message":"..."}; bytes
// that are not UTF-8 become U+FFFD. In the order of the calls; nobody waits for a line, see
// LogWriter. A process that crashes may take its last lines along. Any thread.
class LogSink {
 public:
  explicit LogSink(const LogOptions& options = {});
  LogSink(const LogSink&) = delete;
  LogSink& operator=(const LogSink&) = delete;

  void set_level(grey::LogLevel level);
  void set_format(LogFormat format) { *format_ = format; }
  bool enabled(grey::LogLevel level) const;
  // Writes nothing below the level.
  void write(grey::LogLevel level, std::string_view logger, std::string_view message);
  // Ignores the level: for the response to an operator's request.
  void write_always(grey::LogLevel level, std::string_view logger, std::string_view message);

  // For last words: waits until they are out, or for so long.
  void flush(uint64_t timeout_ms) { (void)writer_.flush(timeout_ms); }
  // Lines that were lost, since nobody read them or their disk was full.
  uint64_t dropped() const { return writer_.dropped(); }

 private:
  // Shared with the writer's thread, which outlives the sink if its output is blocked.
  const std::shared_ptr<std::atomic<LogFormat>> format_;
  std::atomic<uint32_t> level_;
  LogWriter writer_;
};

// "trace", "debug", "info", "warning" (or "warn"), "error"; false for anything else.
bool parse_log_level(std::string_view text, grey::LogLevel* level);
// "json", or else text.
LogFormat log_format_of(std::string_view text);

}  // namespace greyd

#endif  // GREY_KERNEL_HOST_LOG_SINK_H_
