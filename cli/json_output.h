// Standard output under -o json: adds the fields that all commands share, and reports errors.
#ifndef GREY_CLI_JSON_OUTPUT_H_
#define GREY_CLI_JSON_OUTPUT_H_

#include <boost/json/object.hpp>
#include <ostream>
#include <streambuf>
#include <string>
#include "command.h"

namespace greyctl {

// Holds back the result of a command that changes something, and passes other output through.
class JsonOutput final : private std::streambuf {
 public:
  // `command` is null if the command line did not parse.
  JsonOutput(std::ostream& out, const Command* command);

  std::ostream& stream() { return stream_; }

  // Completes the output with those of `fields` that the result lacks. Output that was passed
  // through stays as it is.
  void finish(const boost::json::object& fields);

 private:
  std::streamsize xsputn(const char* bytes, std::streamsize count) override;
  int_type overflow(int_type byte) override;
  int sync() override { return out_.flush() ? 0 : -1; }
  void append_fields(const boost::json::object& fields);

  std::ostream& out_;
  const bool streams_;
  const bool wraps_text_;
  const bool holds_;
  std::string held_;
  bool has_printed_ = false;
  std::ostream stream_{this};
};

// The field "error". `message` is the text for standard error.
boost::json::object error_json(const Failure& failure, const std::string& message);

}  // namespace greyctl

#endif  // GREY_CLI_JSON_OUTPUT_H_
