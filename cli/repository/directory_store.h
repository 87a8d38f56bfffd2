// A repository in a local or mounted directory.
#ifndef GREY_CLI_REPOSITORY_DIRECTORY_STORE_H_
#define GREY_CLI_REPOSITORY_DIRECTORY_STORE_H_

#include <filesystem>

#include "repository/object_store.h"

namespace greyctl::backups {

// Creates directories as needed, but writes nothing else while the descriptor is absent. Only the
// owner can read what it creates.
class DirectoryStore final : public ObjectStore {
 public:
  explicit DirectoryStore(const std::string& path);

  std::string location() const override { return root_.string(); }
  void put(const std::string& name, std::string_view bytes) override;
  std::optional<std::string> get(const std::string& name) override;
  void remove(const std::string& name) override;
  void list(const std::string& directory, const std::string& after, const Visitor& visit) override;

 private:
  std::filesystem::path root_;
};

}  // namespace greyctl::backups

#endif  // GREY_CLI_REPOSITORY_DIRECTORY_STORE_H_
