// Overlapping requests whose results are used in order.
#ifndef GREY_CLI_REPOSITORY_IN_ORDER_H_
#define GREY_CLI_REPOSITORY_IN_ORDER_H_

#include <cstddef>
#include <deque>
#include <future>

namespace greyctl::backups {

// How many requests for small objects are in flight.
inline constexpr size_t kSmallRequests = 16;

// Calls `use(i, load(i))` for each i below `count`, in order and on this thread. Up to `width`
// loads run ahead on other threads. An exception waits for them and is then rethrown.
template <typename Load, typename Use>
void load_in_order(size_t count, size_t width, const Load& load, const Use& use) {
  std::deque<std::future<decltype(load(size_t{0}))>> pending;
  for (size_t index = 0; index < count; ++index) {
    while (pending.size() < width && index + pending.size() < count) {
      pending.push_back(std::async(std::launch::async, std::cref(load), index + pending.size()));
    }
    use(index, pending.front().get());
    pending.pop_front();
  }
}

}  // namespace greyctl::backups

#endif  // GREY_CLI_REPOSITORY_IN_ORDER_H_
