// The checksum or authenticated encryption around each object of a repository.
#ifndef GREY_CLI_REPOSITORY_ENVELOPE_H_
#define GREY_CLI_REPOSITORY_ENVELOPE_H_

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "repository/object_store.h"

namespace greyctl::backups {

// An object is missing, or is not what was stored. Retrying does not help.
class CorruptObject : public UnreadableObject {
 public:
  CorruptObject(const std::string& name, const std::string& problem)
      : UnreadableObject("the backup object " + name + " " + problem) {}
};

// Both forms cover the object's name, so a renamed object is corrupt. Thread-safe.
class Envelope {
 public:
  // An empty `secret` selects checksums without encryption.
  explicit Envelope(std::string secret = {}) : secret_(std::move(secret)) {}
  // Throws Failure(kUsage) if the file is unreadable or too short for a key.
  static Envelope from_key_file(const std::string& path);

  // Switches to the first reading of the key file that fits, if there is one. Not thread-safe.
  bool select_secret(const std::function<bool(const Envelope&)>& fits);

  bool encrypts() const { return !secret_.empty(); }
  // Hexadecimal digits that identify the key without revealing it. Requires encrypts().
  std::string key_check(std::string_view repository_id) const;

  std::string wrap(const std::string& name, std::string_view payload) const;
  // Throws CorruptObject, also for an object of the other form.
  std::string unwrap(const std::string& name, std::string object) const;

 private:
  std::string secret_;
  std::vector<std::string> candidates_;
};

}  // namespace greyctl::backups

#endif  // GREY_CLI_REPOSITORY_ENVELOPE_H_
