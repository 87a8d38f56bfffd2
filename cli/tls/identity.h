// Whom greyctl believes at https endpoints, and what it shows there itself.
#ifndef GREY_CLI_TLS_IDENTITY_H_
#define GREY_CLI_TLS_IDENTITY_H_

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "grey/credentials/credentials.h"
#include "node_config.h"

namespace greyctl {

struct NamedFile {
  std::string path;
  std::string origin;  // The flag, variable or key of the configuration that names it.

  std::string shown() const;
};

// From the flags or their variables.
struct TlsFlags {
  std::optional<NamedFile> cacert;
  std::optional<NamedFile> cert;
  std::optional<NamedFile> key;
};

// Immutable once it is loaded. Texts are for sentences, safe on a terminal.
struct TlsIdentity {
  // The flags' files. For what no flag names, those of this machine's node, if its configuration is
  // known and has TLS. Throws Failure when a flag's file is of no use, or when nothing tells whom
  // to believe.
  static std::shared_ptr<const TlsIdentity> load(const TlsFlags& flags,
                                                 const std::optional<NodeConfig>& config);

  std::unique_ptr<const grey::credentials::Trust> trust;  // Null: nobody is believed.
  std::string trust_file;                                 // "'ca.crt' (--cacert)"

  std::shared_ptr<const grey::credentials::Credentials> client;  // Null: there is none to show.
  std::string client_file;                                       // "'client.crt' (--cert)"
  std::string why_no_client;                                     // And what to do about it.

  // The certificate that this machine's node has.
  std::optional<grey::credentials::CertificateInfo> own_node;
  std::string own_node_file;
  uint64_t own_node_changed_ms = 0;  // when that file was last written or renamed
};

}  // namespace greyctl

#endif  // GREY_CLI_TLS_IDENTITY_H_
