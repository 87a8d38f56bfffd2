// Cuts commands from what a client sends: arrays of bulk strings, or lines that a person types
// (redis.io, "Redis serialization protocol specification").
#ifndef GREY_PLUGINS_API_RESP_REQUEST_PARSER_H_
#define GREY_PLUGINS_API_RESP_REQUEST_PARSER_H_

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "grey/glue/bytes.h"

namespace grey::resp {

// A command's name and what stands behind it; never empty.
using Arguments = std::vector<Buffer>;

class RequestParser {
 public:
  enum class Outcome { need_more, command, fault };

  // `most_bytes`: of one command.
  explicit RequestParser(uint64_t most_bytes) : most_bytes_(most_bytes) {}

  // Takes bytes up to the end of one command; `taken` tells how many. Nothing may follow a fault.
  Outcome feed(ByteView bytes, uint64_t* taken);
  // After `command`.
  Arguments take() { return std::move(arguments_); }
  // After `fault`: what to answer. Empty: nothing, since it is no Redis client that asks.
  const std::string& fault() const { return fault_; }

  // Of a command of which only a part has come.
  uint64_t held_bytes() const {
    const uint64_t announced = in_value_ ? value_size_ : 0;
    return in_command() ? line_.size() + bytes_ + value_.size() - announced : 0;
  }
  uint64_t expected_bytes() const {
    return in_command() ? line_.size() + (wanted_ != 0 ? bytes_ : 0) : 0;
  }
  bool in_command() const { return wanted_ != 0 || !line_.empty(); }

 private:
  Outcome read_line(ByteView bytes, uint64_t* taken);
  Outcome begin_array(std::string_view line);
  Outcome begin_value(std::string_view line);
  Outcome read_value(ByteView bytes, uint64_t* taken);
  Outcome add(Buffer argument);
  Outcome read_words(std::string_view line);
  Outcome fail(std::string reason);

  const uint64_t most_bytes_;
  std::string line_;       // up to its end, which has not come
  uint64_t wanted_ = 0;    // arguments that are still to come
  bool in_value_ = false;  // of one of them
  uint64_t value_size_ = 0;
  std::string value_;   // as far as it has come, if it did not come at once
  uint64_t bytes_ = 0;  // of the command
  Arguments arguments_;
  std::string fault_;
};

}  // namespace grey::resp

#endif  // GREY_PLUGINS_API_RESP_REQUEST_PARSER_H_
