// What greyctl certs create and certs renew share: their input files, validity and output.
#ifndef GREY_CLI_CERTS_ISSUING_H_
#define GREY_CLI_CERTS_ISSUING_H_

#include <filesystem>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "certs/issuer.h"
#include "context.h"
#include "new_files.h"

namespace greyctl {

// The flag --days.
std::optional<uint64_t> requested_days(const Context& context);
// A year, or until the CA expires.
uint64_t default_days(const Issuer& issuer, uint64_t now_ms);

// Empty if the directory has no CA.
PemPair existing_authority(const std::filesystem::path& directory);
// The first certificate in the file. Null, with `error` set, if there is none or it is a CA's.
grey::credentials::X509Ptr read_leaf_certificate(const std::string& path, std::string* error);

class IssuedFiles {
 public:
  explicit IssuedFiles(std::filesystem::path directory) : directory_(std::move(directory)) {}

  // As NAME.crt and NAME.key.
  void add(const std::string& name, const PemPair& pair);
  // Writes all files or none, and replaces none.
  void write() const;
  void print(const Context& context) const;

 private:
  struct Made {
    std::string path;  // Of its files, without .crt and .key.
    grey::credentials::CertificateInfo info;
  };

  const std::filesystem::path directory_;
  std::vector<NewFile> files_;
  std::vector<Made> made_;
};

}  // namespace greyctl

#endif  // GREY_CLI_CERTS_ISSUING_H_
