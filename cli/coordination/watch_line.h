// The lines of GET /v1/watch.
#ifndef GREY_CLI_COORDINATION_WATCH_LINE_H_
#define GREY_CLI_COORDINATION_WATCH_LINE_H_

#include <boost/json/object.hpp>
#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "failure.h"

namespace greyctl {

struct WatchEvent {
  std::string type;  // put, delete or expired
  std::string key;
  std::string value;     // Of a put.
  std::string revision;  // Empty if unknown.
  boost::json::object json;
};

// Events, or without any a progress mark.
struct WatchLine {
  std::vector<WatchEvent> events;
  std::string token;  // Resumes after this line. Empty until an initial listing is complete.
  std::optional<std::chrono::milliseconds> behind;
  bool is_initial = false;     // The events come from a listing.
  bool is_synced = false;      // The listing is complete.
  boost::json::object fields;  // All but "events".
};

// The events after a token are no longer stored.
class Compacted : public Failure {
 public:
  Compacted();
};

// Throws Failure for a malformed line, and for an error line: Compacted, or a transient one if
// another attempt may succeed.
WatchLine parse_watch_line(std::string_view text);

// In the API's form, without a line break.
std::string watch_line_json(const WatchLine& line);

// Reassembles the lines of a stream.
class LineSplitter {
 public:
  // Calls `on_line` for each line that `piece` completes, except empty ones.
  void add(std::string_view piece, const std::function<void(std::string_view)>& on_line);

 private:
  std::string partial_;
};

}  // namespace greyctl

#endif  // GREY_CLI_COORDINATION_WATCH_LINE_H_
