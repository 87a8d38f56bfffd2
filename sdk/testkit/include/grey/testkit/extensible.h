// The base of fakes to which a test can add optional interfaces.
#ifndef GREY_TESTKIT_EXTENSIBLE_H_
#define GREY_TESTKIT_EXTENSIBLE_H_

#include <map>
#include <string>

#include "grey/testkit/service.h"

namespace grey::testkit {

template <typename Interface>
class Extensible : public Service<Interface> {
 public:
  // Makes query() return `other`, which is borrowed. offer<Other>(nullptr) withdraws it.
  template <typename Other>
  void offer(Other* other) {
    offered_[Other::kInterfaceId] = other;
  }

  Object* query(const char* interface_id) noexcept override {
    const auto found = offered_.find(interface_id);
    if (found == offered_.end() || !found->second) return nullptr;
    found->second->retain();
    return found->second;
  }

 protected:
  ~Extensible() = default;

 private:
  std::map<std::string, Object*, std::less<>> offered_;
};

// A fake that is handed out with one reference. Its creator keeps it after the last release, so
// that the test can still inspect it. One thread only.
template <typename Interface>
class HandedOut : public Extensible<Interface> {
 public:
  HandedOut() { this->template offer<Interface>(this); }
  HandedOut(const HandedOut&) = delete;
  HandedOut& operator=(const HandedOut&) = delete;

  void retain() noexcept override { ++references_; }
  void release() noexcept override { --references_; }
  bool is_released() const { return references_ == 0; }

 protected:
  ~HandedOut() = default;

 private:
  int references_ = 1;
};

}  // namespace grey::testkit

#endif  // GREY_TESTKIT_EXTENSIBLE_H_
