#include "host/log_writer.h"

#include <poll.h>
#include <spdlog/async.h>
#include <spdlog/sinks/sink.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <chrono>
#include <thread>
#include <utility>
#include <vector>

#include "host/no_signals.h"
#include "host/thread_name.h"

namespace greyd {
namespace {

constexpr uint64_t kLastWordsMs = 1000;

// How much of `text` was written before the descriptor refused the rest. Blocks.
size_t write_all(int fd, std::string_view text) {
  size_t written = 0;
  while (written < text.size()) {
    const ssize_t count = ::write(fd, text.data() + written, text.size() - written);
    if (count > 0) {
      written += static_cast<size_t>(count);
    } else if (count < 0 && errno == EAGAIN) {
      // Somebody who shares the descriptor has made it non-blocking.
      pollfd wanted{fd, POLLOUT, 0};
      (void)::poll(&wanted, 1, -1);
    } else if (count == 0 || errno != EINTR) {
      break;
    }
  }
  return written;
}

}  // namespace

// The end of spdlog's queue, on its thread.
class LogWriter::Output final : public spdlog::sinks::sink {
 public:
  explicit Output(LogWriterOptions options) : options_(std::move(options)) {}

  void log(const spdlog::details::log_msg& message) override {
    const std::string_view line(message.payload.data(), message.payload.size());
    if (!put(line)) ++refused_;
    // What the queue dropped was older than what follows.
    const uint64_t missing = dropped() - said_;
    if (missing != 0 && !refuses_ && put(options_.dropped_line(missing))) said_ += missing;
    ++handled_;
  }
  void flush() override {}
  void set_pattern(const std::string&) override {}
  void set_formatter(std::unique_ptr<spdlog::formatter>) override {}

  uint64_t dropped() const { return refused_ + pool->overrun_counter(); }
  uint64_t handled() const { return handled_ + pool->overrun_counter(); }

  spdlog::details::thread_pool* pool = nullptr;  // whose thread this runs on

 private:
  bool put(std::string_view line) {
    std::string whole(torn_ ? "\n" : "");
    whole.append(line);
    const size_t written = write_all(options_.fd, whole);
    if (written != 0) torn_ = whole[written - 1] != '\n';
    refuses_ = written != whole.size();
    return !refuses_;
  }

  const LogWriterOptions options_;
  std::atomic<uint64_t> refused_{0};  // lines, by the descriptor
  std::atomic<uint64_t> handled_{0};
  uint64_t said_ = 0;     // of those that were dropped
  bool refuses_ = false;  // the descriptor, at the last attempt
  bool torn_ = false;     // the last line that got out has no end
};

LogWriter::LogWriter(LogWriterOptions options) {
  const size_t queue_lines = options.queue_lines;
  output_ = std::make_shared<Output>(std::move(options));
  const NoSignals inherited;
  pool_ = std::make_shared<spdlog::details::thread_pool>(queue_lines, 1,
                                                         [] { name_this_thread("log"); });
  output_->pool = pool_.get();
  logger_ = std::make_shared<spdlog::async_logger>("", output_, pool_,
                                                   spdlog::async_overflow_policy::overrun_oldest);
}

LogWriter::~LogWriter() {
  // The pool's end would wait for a thread that hangs in a write: that one is left to itself.
  static auto* const abandoned = new std::vector<decltype(pool_)>;  // reachable, for LeakSanitizer
  if (!flush(kLastWordsMs)) abandoned->push_back(pool_);
}

void LogWriter::write(std::string_view line) {
  ++written_;
  logger_->log(spdlog::level::info, spdlog::string_view_t(line.data(), line.size()));
}

bool LogWriter::flush(uint64_t timeout_ms) {
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::milliseconds(timeout_ms);
  while (output_->handled() < written_) {
    if (std::chrono::steady_clock::now() >= deadline) return false;
    std::this_thread::sleep_for(std::chrono::milliseconds(1));
  }
  return true;
}

uint64_t LogWriter::dropped() const {
  return output_->dropped();
}

}  // namespace greyd
