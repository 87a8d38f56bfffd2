#include "provider_checks.h"

#include <algorithm>
#include <cctype>
#include <filesystem>
#include <fstream>

#include "grey/common/base64.h"
#include "grey/glue/master_keys.h"
#include "provider_run.h"

namespace grey::testkit::key_provider {
namespace {

// Finds any 9 bytes of a key, in binary, hexadecimal or Base64.
void require_secrecy(const Job& job, const ReceivedKeys& keys, const std::string& text) {
  constexpr size_t kBytes = 9;
  std::string lower = text;
  for (char& c : lower) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  for (size_t i = 0; i < keys.raw.size(); ++i) {
    for (size_t at = 0; at + kBytes <= kEncryptionKeyBytes; ++at) {
      const std::string part = keys.raw[i].substr(at, kBytes);
      if (text.find(part) != std::string::npos || text.find(to_base64(part)) != std::string::npos ||
          lower.find(keys.hex[i].substr(2 * at, 2 * kBytes)) != std::string::npos) {
        job.notes->wrong("the log or ErrorText contains key material");
      }
    }
  }
}

bool is_key_file(const std::string& path, const ReceivedKeys& keys) {
  std::error_code error;
  if (!std::filesystem::is_regular_file(path, error)) return false;
  SecretBuffer text(kMaxKeyTextBytes);
  std::ifstream file(path, std::ios::binary);
  file.read(text.tail(), static_cast<std::streamsize>(text.available()));
  text.commit(static_cast<size_t>(file.gcount()));
  ReceivedKeys found;
  return parse_master_keys(text.text(), &found).empty() &&
         std::ranges::count(found.raw, keys.raw[0]) != 0;
}

// Returns the job with `path` in place of the user's key file, which is never modified or copied.
Job with_key_file(Job job, const std::string& path) {
  const ReceivedKeys keys = ProviderRun(job).fetch();
  for (auto& [name, value] : job.settings) {
    const size_t last_item = value.rfind(',') + 1;
    if (!is_key_file(value.substr(last_item), keys)) continue;
    value.replace(last_item, std::string::npos, path);
    return job;
  }
  job.notes->skip("no option names a file of hexadecimal keys, so the source cannot be changed");
}

constexpr char kOldKey[] = "9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08";
constexpr char kNewKey[] = "2c26b46b68ffc68ff99b453c1d30413413422d706483bfa0f98a5e886266e7ae";

void write_key_file(const std::string& path, const std::string& text) {
  std::ofstream(path) << text << '\n';
  using std::filesystem::perms;
  std::filesystem::permissions(path, perms::owner_read | perms::owner_write);
}

void check_lifecycle(const Job& job) {
  if (!provides(job, KeyProvider::kInterfaceId)) {
    job.notes->wrong(std::string("the descriptor's `provides` lacks ") + KeyProvider::kInterfaceId);
  }
  for (const char* needed : job.plugin.descriptor->needs) {
    if (*needed != '\0')
      job.notes->wrong("the descriptor has `needs`, but the plugin starts first");
  }
  ProviderRun(job).fetch();
}

void check_keys(const Job& job) {
  const ReceivedKeys first = ProviderRun(job).fetch();
  ProviderRun restarted(job);
  for (uint64_t i = 0; i < 3 * job.times; ++i) {
    if (restarted.fetch().raw != first.raw) {
      job.notes->wrong("the keys changed between fetches, so a node could not read its data");
    }
  }
}

void check_secrecy(const Job& job) {
  ProviderRun run(job);
  const ReceivedKeys keys = run.fetch();
  require_secrecy(job, keys, run.diagnostics());
}

void check_rotation(const Job& job) {
  const std::string path = job.folder + "/keys";
  write_key_file(path, kOldKey);
  ProviderRun run(with_key_file(job, path));
  run.fetch();
  write_key_file(path, std::string(kNewKey) + "\n" + kOldKey);
  if (run.fetch().hex != std::vector<std::string>{kNewKey, kOldKey}) {
    job.notes->wrong(
        "after the source changed, fetch_keys() did not pass the new key and then the old one");
  }
}

void check_bad_source(const Job& job) {
  const std::string path = job.folder + "/keys";
  const std::string key = kOldKey;
  write_key_file(path, key);
  ProviderRun run(with_key_file(job, path));
  const ReceivedKeys keys = run.fetch();
  const auto require_failure = [&](const char* source) {
    if (!run.try_fetch().raw.empty()) {
      job.notes->wrong(std::string("fetch_keys() succeeded with ") + source);
    }
    require_secrecy(job, keys, run.diagnostics());
  };
  std::filesystem::remove(path);
  require_failure("a missing source");
  write_key_file(path, "");
  require_failure("an empty source");
  write_key_file(path, key + "\n" + key.substr(0, 50));
  require_failure("a truncated second key");
  write_key_file(path, key);
  run.fetch();
}

}  // namespace

std::vector<Check> provider_checks() {
  return {
      {"lifecycle", "the plugin needs no event loop and no other plugin", check_lifecycle},
      {"keys", "every fetch returns the same keys, on any thread", check_keys},
      {"secrecy", "no key is logged, at any level", check_secrecy},
      {"rotation", "a new key is seen without a restart", check_rotation},
      {"failures", "a failed fetch gives a reason and no keys", check_bad_source},
  };
}

}  // namespace grey::testkit::key_provider
