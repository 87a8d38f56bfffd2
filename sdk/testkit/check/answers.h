// What an engine answers to one call, and whether it does so as it must: once, on the loop of the
// caller, not inside of the call.
#ifndef GREY_TESTKIT_CHECK_ANSWERS_H_
#define GREY_TESTKIT_CHECK_ANSWERS_H_

#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "grey/glue/bytes.h"
#include "grey/storage.h"

namespace grey::testkit {

class Answer {
 public:
  virtual ~Answer() = default;

  bool asking = true;  // the call has not returned yet
  int times = 0;
  const char* fault = nullptr;
  Status status = ok_status();

 protected:
  void come(Status result) {
    if (asking) fault = "completed synchronously";
    if (std::this_thread::get_id() != asker_) fault = "completed on another thread";
    if (++times > 1) fault = "completed twice";
    status = result;
  }

 private:
  const std::thread::id asker_ = std::this_thread::get_id();
};

struct Told final : Answer, Completion {
  void complete(Status result) noexcept override { come(result); }
};

struct Value final : Answer, ValueDone {
  void got(Status result, ByteView bytes) noexcept override {
    value = string_of(bytes);
    come(result);
  }
  std::string value;
};

using Items = std::vector<std::pair<std::string, std::string>>;

struct Page final : Answer, ScanDone {
  void page(Status result, const ScanItem* found, uint32_t count, bool has_more) noexcept override {
    for (uint32_t i = 0; i < count; ++i) {
      items.emplace_back(string_of(found[i].key), string_of(found[i].value));
    }
    more = has_more;
    come(result);
  }
  Items items;
  bool more = false;
};

}  // namespace grey::testkit

#endif  // GREY_TESTKIT_CHECK_ANSWERS_H_
