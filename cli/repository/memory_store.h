// An object store for tests.
#ifndef GREY_CLI_REPOSITORY_MEMORY_STORE_H_
#define GREY_CLI_REPOSITORY_MEMORY_STORE_H_

#include <map>
#include <mutex>

#include "repository/object_store.h"

namespace greyctl::backups {

class MemoryStore final : public ObjectStore {
 public:
  std::string location() const override { return "memory"; }

  void put(const std::string& name, std::string_view bytes) override {
    const std::lock_guard lock(mutex_);
    before_change(name);
    objects[name] = bytes;
    after_put(name);
  }

  std::optional<std::string> get(const std::string& name) override {
    const std::lock_guard lock(mutex_);
    const auto found = objects.find(name);
    return found == objects.end() ? std::nullopt : std::optional(found->second);
  }

  void remove(const std::string& name) override {
    const std::lock_guard lock(mutex_);
    before_change(name);
    objects.erase(name);
  }

  // In reverse, because callers must not rely on an order.
  void list(const std::string& directory, const std::string& after, const Visitor& visit) override {
    const std::lock_guard lock(mutex_);
    ++listings;
    for (auto object = objects.rbegin(); object != objects.rend(); ++object) {
      if (object->first.starts_with(directory) && object->first > after) visit(object->first);
    }
  }

  std::map<std::string, std::string> objects;
  int listings = 0;
  // These may throw, or change `objects`.
  std::function<void(const std::string& name)> before_change = [](const std::string&) {};
  std::function<void(const std::string& name)> after_put = [](const std::string&) {};

 private:
  std::mutex mutex_;
};

}  // namespace greyctl::backups

#endif  // GREY_CLI_REPOSITORY_MEMORY_STORE_H_
