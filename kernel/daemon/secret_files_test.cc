#include "daemon/secret_files.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "plugin/manual_loop.h"

namespace greyd {
namespace {

struct IdleObserver final : grey::SecretsObserver {
  void on_secrets_changed() noexcept override {}
};

TEST(SecretFiles, RequestsDuringAReloadGetTheResultOfTheNextOne) {
  const ConfigValues config;
  ManualLoop loop;
  IdleObserver observer;
  SecretFiles files(config, &loop, nullptr);
  files.set_observer(&observer);
  std::vector<std::string> results;
  const auto record = [&](const std::string& problems) { results.push_back(problems); };
  files.reload();
  files.reload(record);
  files.reload(record);
  files.reloaded("");
  EXPECT_TRUE(results.empty());
  files.reloaded("bad key");
  files.reload(record);
  files.reloaded("");
  EXPECT_THAT(results, testing::ElementsAre("bad key\n", "bad key\n", ""));
}

}  // namespace
}  // namespace greyd
