// Checked, optionally encrypted objects in a store (docs/formats/repository.md).
#ifndef GREY_CLI_REPOSITORY_REPOSITORY_H_
#define GREY_CLI_REPOSITORY_REPOSITORY_H_

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "repository/envelope.h"
#include "repository/manifest.h"
#include "repository/object_names.h"
#include "repository/object_store.h"

namespace greyctl::backups {

using StreamWriter = std::function<void(std::string_view bytes)>;

// Thread-safe. Methods throw as ObjectStore's, and CorruptObject.
class Repository {
 public:
  // With `read`, backups stay readable although the descriptor is missing or corrupt.
  enum class IfAbsent { fail, create, read };

  // Throws Failure unless `envelope` has the repository's key, or both have none.
  Repository(std::shared_ptr<ObjectStore> store, Envelope envelope, IfAbsent if_absent);

  // What is wrong with the descriptor, if anything.
  const std::string& problem() const { return problem_; }
  // 32 hexadecimal digits; empty if there is a problem.
  const std::string& id() const { return id_; }
  std::string location() const { return store_->location(); }
  bool is_encrypted() const { return envelope_.encrypts(); }
  // False if the location no longer holds this repository, as after an unmount.
  bool is_current() const;
  // Stores and deletes a small object. Throws Failure if it cannot be stored.
  void check_writable() const;

  ObjectStore& store() const { return *store_; }
  void put(const std::string& name, std::string_view payload) const;
  std::string get(const std::string& name) const;
  Manifest manifest(const std::string& name) const;

  // Passes the stream to `write`. Each piece is checked before that, and the whole at the end.
  void read_stream(const std::string& cluster, const Stamp& stamp, const Manifest& manifest,
                   const StreamWriter& write) const;

 private:
  void create();
  std::vector<std::string> newest_backups() const;
  bool select_key_of_backups();
  std::string key_mismatch(const Descriptor& descriptor) const;

  std::shared_ptr<ObjectStore> store_;
  Envelope envelope_;
  std::string id_;
  std::string problem_;
};

}  // namespace greyctl::backups

#endif  // GREY_CLI_REPOSITORY_REPOSITORY_H_
