#include "grey/common/client_identity.h"

#include <algorithm>
#include <cctype>

#include "grey/glue/bytes.h"
#include "grey/host_extras.h"

namespace grey {

namespace {

// The length of the JSON Web Token at the start of `text`, or 0. Its header begins with `{"`.
size_t web_token_length(std::string_view text) {
  if (!text.starts_with("eyJ")) return 0;
  const auto is_token_character = [](unsigned char c) {
    return (c < 0x80 && std::isalnum(c) != 0) || c == '-' || c == '_' || c == '.';
  };
  constexpr size_t kShortestToken = 40;
  constexpr size_t kLongestHeader = 2048;  // bounds the work for text that is no token
  const std::string_view header = text.substr(0, kLongestHeader);
  const auto header_end =
      std::ranges::find_if(header, [&](char c) { return c == '.' || !is_token_character(c); });
  if (!text.substr(static_cast<size_t>(header_end - header.begin())).starts_with(".eyJ")) return 0;
  const auto length =
      static_cast<size_t>(std::ranges::find_if_not(text, is_token_character) - text.begin());
  return length >= kShortestToken ? length : 0;
}

}  // namespace

std::string redact_secrets(std::string_view text, size_t max_bytes) {
  constexpr size_t kShortestMasked = 32;  // digits, so that a damaged copy is masked too
  std::string out;
  while (!text.empty() && out.size() < max_bytes) {
    if (const size_t length = web_token_length(text); length != 0) {
      out.append("[secret]");
      text.remove_prefix(length);
      continue;
    }
    const size_t end =
        text.starts_with(kSecretPrefix)
            ? std::min(text.size(), text.find_first_not_of(kSecretDigits, kSecretPrefix.size()))
            : 0;
    const bool masked = end >= kSecretPrefix.size() + kShortestMasked;
    out.append(masked ? "[secret]" : text.substr(0, 1));
    text.remove_prefix(masked ? end : 1);
  }
  return text.empty() ? out : out + "...";
}

Ref<KvCaller> sign_in(KvAccess* access, Stream* stream, const std::optional<Token>& token) {
  const auto certificate = query_interface<PeerCertificate>(stream);
  KvCredentials credentials{};
  credentials.struct_size = sizeof(credentials);
  credentials.encrypted = certificate || query_interface<EncryptedStream>(stream) ? 1 : 0;
  credentials.remote_address = stream->remote_address();
  credentials.certificate = certificate.get();
  const auto endpoint = token ? query_interface<StreamEndpoint>(stream) : Ref<StreamEndpoint>();
  if (endpoint) credentials.local_address = endpoint->local_address();
  if (token) {
    credentials.has_token = 1;
    credentials.token = view_of(token->secret);
    credentials.token_name = view_of(token->name);
  }
  return Ref<KvCaller>::adopt(access->sign_in(stream->loop(), &credentials));
}

std::optional<Denial> check_permission(KvCaller* caller, KvPermission permission,
                                       const char* operation, bool is_final, std::string_view key) {
  if (!caller) return std::nullopt;
  const KvCheck check{sizeof(KvCheck), permission, operation, view_of(key), is_final ? 1U : 0U, 0};
  const char* message = "";
  const KvCode code = caller->check(&check, &message);
  if (code == KvCode::ok) return std::nullopt;
  return Denial{code, message};
}

}  // namespace grey
