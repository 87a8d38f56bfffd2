// Watch events as text that tests can compare.
#ifndef GREY_SERVICE_KV_EVENT_TEXT_H_
#define GREY_SERVICE_KV_EVENT_TEXT_H_

#include <string>
#include <vector>

#include "grey/glue/bytes.h"
#include "grey/kv_watch.h"

namespace grey::kv {

using Lines = std::vector<std::string>;

// "KEY=VALUE", "erase KEY" or "expired KEY".
inline std::string describe(const KvEvent& event) {
  if (event.type == KvEventType::put) return string_of(event.key) + "=" + string_of(event.value);
  return (event.type == KvEventType::erase ? "erase " : "expired ") + string_of(event.key);
}

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_EVENT_TEXT_H_
