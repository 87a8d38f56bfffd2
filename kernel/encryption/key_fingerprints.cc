#include "encryption/key_fingerprints.h"

#include <cerrno>
#include <cstdio>
#include <cstring>

#include "encryption/secret_key.h"
#include "grey/glue/master_keys.h"

namespace greyd {
namespace {

struct FingerprintList final : grey::MasterKeyReceiver {
  std::vector<std::string> fingerprints;

  void on_master_key(const uint8_t* key) noexcept override {
    fingerprints.push_back(fingerprint_text(SecretKey(key).fingerprint()));
  }
};

// Returns an errno value, or 0.
int read_key_text(const std::string& path, grey::SecretBuffer* text) {
  std::FILE* const file = path == "-" ? stdin : std::fopen(path.c_str(), "re");
  if (!file) return errno;
  text->commit(std::fread(text->tail(), 1, text->available(), file));
  const int error = std::ferror(file) != 0 ? errno : 0;
  if (file != stdin) std::fclose(file);
  return error;
}

}  // namespace

KeyFingerprints read_key_fingerprints(const std::string& path) {
  grey::SecretBuffer text(grey::kMaxKeyTextBytes + 1);
  // The messages omit the path, which may be a key that was passed by mistake.
  if (const int error = read_key_text(path, &text)) {
    return {{}, std::string("cannot read the master key file: ") + std::strerror(error)};
  }
  FingerprintList list;
  const std::string problem = grey::parse_master_keys(text.text(), &list);
  return {list.fingerprints, problem.empty() ? "" : "the master key file is invalid: " + problem};
}

}  // namespace greyd
