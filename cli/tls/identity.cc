#include "tls/identity.h"

#include <openssl/x509v3.h>
#include <sys/stat.h>

#include <utility>
#include <vector>

#include "clock.h"
#include "encoding.h"
#include "failure.h"
#include "read_file.h"

namespace greyctl {
namespace {

using namespace grey::credentials;

std::string cannot_read(const NamedFile& file, const FileText& read) {
  return file.shown() + " cannot be read: " + read.error;
}

std::vector<X509Ptr> load_authorities(const NamedFile& file) {
  const FileText read = read_file(file.path);
  if (!read.error.empty()) {
    throw Failure(kFailed,
                  cannot_read(file, read) +
                      (read.is_forbidden
                           ? "; use sudo, or pass your own files with --cacert, --cert and --key"
                           : ""));
  }
  std::string error;
  std::vector<X509Ptr> authorities = parse_certificates(read.text, &error);
  if (authorities.empty()) throw Failure(kFailed, file.shown() + " " + error);
  return authorities;
}

// Fills `client` or `why_no_client`.
void load_client(const NamedFile& certificate, const NamedFile& key, TlsIdentity* identity) {
  const FileText certificate_read = read_file(certificate.path);
  const FileText key_read = read_file(key.path);
  for (const auto& [file, read] : {std::pair(&certificate, &certificate_read), {&key, &key_read}}) {
    if (read->error.empty()) continue;
    identity->why_no_client = cannot_read(*file, *read) + "; " +
                              (read->is_forbidden ? "use sudo, or " : "") +
                              "pass your own certificate with --cert and --key";
    return;
  }
  // Whether an authority vouches for it is for the node to judge.
  const CredentialTexts texts = {certificate_read.text, key_read.text, {}, {}};
  CredentialError error;
  identity->client = Credentials::make(texts, {}, {now_ms()}, &error);
  identity->client_file = certificate.shown();
  if (!identity->client) {
    const NamedFile& faulty = error.key == "security.tls.key_file" ? key : certificate;
    identity->why_no_client = faulty.shown() + " " + error.message;
  }
}

// A node that only requests certificates rejects an unsuitable one, but accepts none at all.
void drop_server_only_client(TlsIdentity* identity) {
  if (!identity->client) return;
  if (X509_check_purpose(identity->client->certificate(), X509_PURPOSE_SSL_CLIENT, 0) == 1) return;
  identity->client = nullptr;
  identity->why_no_client = identity->client_file +
                            " is not valid for client authentication (extendedKeyUsage); pass your "
                            "own certificate with --cert and --key";
}

// What the node shows is in a file that everybody may read who may be in its folder.
void load_own_node(const NamedFile& certificate, TlsIdentity* identity) {
  std::string error;
  auto chain = parse_certificates(read_file(certificate.path).text, &error);
  if (chain.empty()) return;
  identity->own_node = describe_certificate(chain.front().get());
  identity->own_node_file = certificate.shown();
  struct stat status {};
  if (::stat(certificate.path.c_str(), &status) == 0) {
    identity->own_node_changed_ms = static_cast<uint64_t>(status.st_ctime) * 1000;
  }
  if (identity->trust) return;
  // A node without ca_file: its certificate is believed, and nothing else.
  chain.resize(1);
  identity->trust = std::make_unique<const Trust>(std::move(chain), std::vector<CrlPtr>());
  identity->trust_file = certificate.shown();
}

}  // namespace

std::string NamedFile::shown() const {
  return "'" + escape_for_display(path) + "' (" + origin + ")";
}

std::shared_ptr<const TlsIdentity> TlsIdentity::load(const TlsFlags& flags,
                                                     const std::optional<NodeConfig>& config) {
  const NodeConfig node = config && config->tls ? *config : NodeConfig();
  const NamedFile authorities =
      flags.cacert.value_or(NamedFile{node.ca_file, "security.tls.ca_file"});
  const NamedFile own = {node.cert_file, "security.tls.cert_file"};
  if (flags.key && !flags.cert) {
    throw Failure(kUsage, flags.key->origin + " requires --cert or GREY_CERT");
  }
  auto identity = std::make_shared<TlsIdentity>();
  if (!authorities.path.empty()) {
    identity->trust =
        std::make_unique<const Trust>(load_authorities(authorities), std::vector<CrlPtr>());
    identity->trust_file = authorities.shown();
  }
  if (!own.path.empty()) load_own_node(own, identity.get());
  if (!identity->trust) {
    throw Failure(
        kUsage, "an https endpoint needs --cacert FILE, the CA that signed the node certificates");
  }
  if (flags.cert) {
    load_client(*flags.cert, flags.key.value_or(*flags.cert), identity.get());
    if (!identity->client) throw Failure(kFailed, identity->why_no_client);
  } else if (!own.path.empty() && !node.key_file.empty()) {
    load_client(own, {node.key_file, "security.tls.key_file"}, identity.get());
    drop_server_only_client(identity.get());
  } else {
    identity->why_no_client = "pass --cert FILE and --key FILE";
  }
  return identity;
}

}  // namespace greyctl
