// Where the issuer's keys come from: a file, a URL, or OpenID Connect discovery.
#ifndef GREY_PLUGINS_AUTHENTICATOR_JWT_KEY_SOURCE_H_
#define GREY_PLUGINS_AUTHENTICATOR_JWT_KEY_SOURCE_H_

#include <atomic>
#include <string>

#include "web_fetch.h"

namespace grey::jwt {

// Empty options are not set.
struct KeySource {
  std::string issuer;
  std::string jwks_file;
  std::string jwks_url;
  std::string ca_file;
  std::string token_file;

  bool is_remote() const { return jwks_file.empty(); }
  // The file or URL, for messages. A query is left out, because it may contain a secret.
  std::string name() const;
  // What is wrong with the options, or "".
  std::string problem() const;
  // The text of the key set. It blocks.
  Document read(const std::atomic<bool>& is_cancelled) const;
};

}  // namespace grey::jwt

#endif  // GREY_PLUGINS_AUTHENTICATOR_JWT_KEY_SOURCE_H_
