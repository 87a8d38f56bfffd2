#include "repository/system_ca.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <fstream>

namespace greyctl::backups {
namespace {

TEST(SystemCa, FindsTheBundleOfEachDistributionAndSkipsDanglingLinks) {
  std::string name = testing::TempDir() + "system-ca-XXXXXX";
  ASSERT_NE(::mkdtemp(name.data()), nullptr);
  const std::filesystem::path root = name;
  std::filesystem::create_directories(root / "etc/pki/tls/certs");
  std::filesystem::create_symlink("missing", root / "etc/pki/tls/certs/ca-bundle.crt");
  EXPECT_EQ(find_system_ca_bundle(root), "");
  for (const char* path : {"etc/ssl/certs/ca-certificates.crt", "etc/ssl/ca-bundle.pem",
                           "etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem"}) {
    const std::filesystem::path bundle = root / path;
    std::filesystem::create_directories(bundle.parent_path());
    std::ofstream(bundle) << "certificates";
    EXPECT_EQ(find_system_ca_bundle(root), bundle.string());
    std::filesystem::remove(bundle);
  }
  std::filesystem::remove_all(root);
}

}  // namespace
}  // namespace greyctl::backups
