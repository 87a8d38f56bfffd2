// A stream buffer that makes JSON safe to show on a terminal.
#ifndef GREY_CLI_TERMINAL_JSON_H_
#define GREY_CLI_TERMINAL_JSON_H_

#include <ostream>
#include <streambuf>
#include <string>

namespace greyctl {

// JSON leaves DEL, the C1 controls and the bidirectional controls unescaped, and terminals obey
// them. They can occur only in strings, so \u escapes keep the document's meaning.
class TerminalJsonBuffer final : public std::streambuf {
 public:
  explicit TerminalJsonBuffer(std::ostream& out) : out_(out) {}

 private:
  std::streamsize xsputn(const char* bytes, std::streamsize count) override;
  int_type overflow(int_type byte) override;
  int sync() override { return out_.flush() ? 0 : -1; }

  std::ostream& out_;
  std::string held_;  // The start of a character that the next write completes.
};

}  // namespace greyctl

#endif  // GREY_CLI_TERMINAL_JSON_H_
