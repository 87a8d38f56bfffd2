#include "repository/system_ca.h"

#include <system_error>

namespace greyctl::backups {

std::string find_system_ca_bundle(const std::filesystem::path& root) {
  for (const char* path : {"etc/ssl/certs/ca-certificates.crt",                 // Debian, Arch
                           "etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",  // Red Hat, Amazon
                           "etc/pki/tls/certs/ca-bundle.crt",
                           "etc/ssl/ca-bundle.pem",  // SUSE
                           "etc/ssl/cert.pem"}) {
    std::error_code ignored;
    if (std::filesystem::is_regular_file(root / path, ignored)) return root / path;
  }
  return "";
}

}  // namespace greyctl::backups
