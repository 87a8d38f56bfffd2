// Owns the memory of nodes that a test has killed.
#ifndef GREY_SERVICE_KV_TESTING_GRAVEYARD_H_
#define GREY_SERVICE_KV_TESTING_GRAVEYARD_H_

#include <memory>
#include <utility>
#include <vector>

namespace grey::kv::testing {

// Never destroys `object`, and keeps it reachable so that LeakSanitizer does not report it. Pending
// tasks and callbacks free themselves only when they run, so a killed node cannot be destroyed.
template <typename T>
void bury(T object) {
  static auto* const graveyard = new std::vector<std::unique_ptr<T>>();
  graveyard->push_back(std::make_unique<T>(std::move(object)));
}

}  // namespace grey::kv::testing

#endif  // GREY_SERVICE_KV_TESTING_GRAVEYARD_H_
