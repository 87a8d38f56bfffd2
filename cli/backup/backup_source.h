// The cluster, as a backup agent sees it.
#ifndef GREY_CLI_BACKUP_BACKUP_SOURCE_H_
#define GREY_CLI_BACKUP_BACKUP_SOURCE_H_

#include <cstdint>
#include <string>
#include <string_view>

#include "failure.h"

namespace greyctl::backups {

// Ids are 32 hexadecimal digits.
struct StreamHeading {
  std::string cluster;
  std::string point;
  uint64_t taken_ms = 0;
};

// Receives a backup stream. What it throws ends the request.
class StreamSink {
 public:
  virtual void begin(const StreamHeading& heading) = 0;
  virtual void write(std::string_view bytes) = 0;
  // The stream is complete and has passed its checks.
  virtual void end(uint64_t keys) = 0;

 protected:
  ~StreamSink() = default;
};

struct Advance {
  enum class Kind { increment, unchanged, ended };

  Kind kind = Kind::increment;
  uint64_t unchanged_at_ms = 0;
  std::string end_reason = {};
};

// The cluster or the agent refused a restore point, for which writes may have been paused.
struct PointRefused : Failure {
  explicit PointRefused(const Failure& failure) : Failure(failure) {}
};

// Methods throw Failure or Cancelled. read_full() may run at the same time as one of the others.
class BackupSource {
 public:
  virtual ~BackupSource() = default;

  virtual void read_full(bool as_base, StreamSink& sink) = 0;
  // Starts the chain, or starts it again. The stream is an empty increment.
  virtual void start_chain(StreamSink& sink) = 0;
  // Acknowledges `after`, which must be stored durably: the cluster then forgets its changes.
  virtual Advance advance(const std::string& after, StreamSink& sink) = 0;
};

}  // namespace greyctl::backups

#endif  // GREY_CLI_BACKUP_BACKUP_SOURCE_H_
