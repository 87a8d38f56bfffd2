// The secret of an access token, and the file in which a newer one may appear.
#ifndef GREY_CLI_BEARER_TOKEN_H_
#define GREY_CLI_BEARER_TOKEN_H_

#include <string>
#include <string_view>
#include <utility>

namespace greyctl {

class BearerToken {
 public:
  // A secret that never changes; empty for none.
  // NOLINTNEXTLINE(google-explicit-constructor): a fixed secret is an ordinary token
  BearerToken(std::string secret = {}) : secret_(std::move(secret)) {}

  // Parses the content of the file `path`, or of a variable if `path` is empty. A UTF-8 byte order
  // mark and surrounding whitespace are removed. Throws Failure(kUsage), naming `source` but never
  // the content, unless one word of printable ASCII remains.
  static BearerToken parse(std::string_view text, const std::string& source,
                           const std::string& path = {});

  const std::string& secret() const { return secret_; }
  // Empty unless the secret is from a file that can be read again, which a pipe cannot.
  const std::string& path() const { return path_; }

  // Takes the file's secret and returns true, if it has a different one. A file that is missing,
  // empty or malformed may be in the middle of a replacement, and changes nothing.
  bool reread();

  static constexpr size_t kMaxFileBytes = 20 << 10;  // an external token may have 16 KiB

 private:
  std::string secret_;
  std::string path_;
};

}  // namespace greyctl

#endif  // GREY_CLI_BEARER_TOKEN_H_
