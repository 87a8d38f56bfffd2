#include <gtest/gtest.h>

#include "local_path.h"

namespace greyctl {
namespace {

TEST(LocalPath, TellsRemoteLocationsFromFileNames) {
  for (const char* path : {"s3://b/k", "S3://b", "s3:/b", "s3:b", " gs://b", "git+ssh://h/x",
                           "file:///x", "nas:", "nas:x", "me@nas.example:/x", "nas1:2026.snap",
                           "10.0.0.14:22/x", "me@[::1]:x", "C:\\x", "s3//b"}) {
    EXPECT_TRUE(looks_remote(path)) << path;
  }
  for (const char* path :
       {"", "-", "x", ":x", "./s3://b", "./nas:x", "/a:b", "a/b:c",
        "grey-2026-03-01T14:05:00+01:00.snap", "14:05/x", "Sun Mar  1 14:05:00 UTC 2026"}) {
    EXPECT_FALSE(looks_remote(path)) << path;
  }
}

TEST(LocalPath, QuotesNoSecret) {
  for (const char* url : {"https://me:secret@host/x?signature=secret", "s3://me:secret?@b",
                          "https://host/x?user=a@b&signature=secret"}) {
    EXPECT_EQ(remote_path_text(url).find("secret"), std::string::npos) << url;
  }
}

}  // namespace
}  // namespace greyctl
