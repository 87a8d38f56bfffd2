#include "daemon/credential_check.h"

#include <sys/stat.h>

#include <optional>
#include <utility>

#include "daemon/secret_files.h"
#include "grey/credentials/credentials.h"
#include "grey/credentials/node_names.h"

namespace greyd {
namespace {

constexpr uint64_t kSoonMs = 30ull * 86'400'000;

std::string list_of(const std::vector<std::string>& names) {
  std::string text;
  for (const std::string& name : names) text += (text.empty() ? "" : ", ") + name;
  return text.empty() ? "(no names)" : text;
}

}  // namespace

CredentialCheck check_credentials(const Config& config, uint64_t now_ms) {
  CredentialCheck check;
  const Config::Tls& tls = config.security.tls;
  if (!tls.enabled) return check;
  const auto report = [&](std::string_view key, std::string problem) {
    check.errors.push_back(config.source.error_at(key, std::move(problem)));
  };

  grey::credentials::CredentialTexts texts;
  const auto read = [&](const char* key, const std::string& path) {
    std::optional<std::string> content;
    if (path.empty()) return content;
    SecretFile file = read_secret_file(path);
    if (!file.error.empty()) report(key, file.error);
    content = std::move(file.content);
    return content;
  };
  texts.certificate = read("security.tls.cert_file", tls.cert_file).value_or("");
  texts.key = read("security.tls.key_file", tls.key_file).value_or("");
  texts.authorities = read("security.tls.ca_file", tls.ca_file);
  texts.revocations = read("security.tls.crl_file", tls.crl_file);
  if (!check.errors.empty()) return check;

  std::vector<grey::credentials::Role> roles = {grey::credentials::Role::server};
  if (config.security.mtls.enabled) roles.push_back(grey::credentials::Role::client);
  grey::credentials::CredentialError wrong;
  const auto credentials = grey::credentials::Credentials::make(
      texts, roles, {now_ms, static_cast<uint64_t>(tls.expired_grace_ms)}, &wrong);
  if (!credentials) {
    report(wrong.key, "the file " + wrong.message);
    return check;
  }
  const auto& info = credentials->info();
  const bool alone = config.cluster.bootstrap_peers.empty();
  std::vector<std::string> hosts = {config.network.advertise_host};
  for (const Endpoint& peer : config.cluster.bootstrap_peers) hosts.push_back(peer.host);
  if (!alone && credentials->trust() &&
      !grey::credentials::stands_for_any(info.names, config.node.id, hosts, tls.peer_names)) {
    report("security.tls.cert_file",
           "the certificate is for " + list_of(info.names) +
               ", so other nodes would reject it for " + config.node.id + " at " +
               config.network.advertise_host +
               grey::credentials::wildcard_advice(info.names, tls.peer_names));
  }
  struct stat key = {};
  if (::stat(tls.key_file.c_str(), &key) == 0 && (key.st_mode & (S_IROTH | S_IWOTH)) != 0) {
    check.warnings.push_back(tls.key_file +
                             " is accessible to all users: use chmod 640 and group grey");
  }
  const auto first = credentials->first_to_expire();
  if (first.info.expires_ms < now_ms + kSoonMs) {
    check.warnings.push_back(
        (first.is_leaf ? "" : "the CA " + first.info.subject + " in ") +
        (first.in_ca_file ? tls.ca_file : tls.cert_file) +
        (first.info.expires_ms <= now_ms ? " has expired as of " : " expires on ") +
        grey::credentials::date_text(first.info.expires_ms) + ": renew the certificate");
  }
  return check;
}

}  // namespace greyd
