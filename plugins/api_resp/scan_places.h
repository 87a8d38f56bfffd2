// Where SCAN goes on: clients know a place by a number only, so the node keeps what it stands for.
#ifndef GREY_PLUGINS_API_RESP_SCAN_PLACES_H_
#define GREY_PLUGINS_API_RESP_SCAN_PLACES_H_

#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <string>

namespace grey::resp {

// Any thread.
class ScanPlaces {
 public:
  static constexpr size_t kMost = 10'000;
  static constexpr uint64_t kKeptNs = 300'000'000'000;

  // Another cursor for each call, never 0. `seed`: so that those of another node, or of this one
  // before its last start, are hardly ever taken for these.
  uint64_t keep(std::string key, std::string owner, uint64_t now_ns, uint64_t seed) {
    const std::lock_guard lock(mutex_);
    if (last_ == 0) last_ = (seed >> 16) << 15;
    while (!places_.empty() &&
           (places_.size() >= kMost || now_ns > places_.begin()->second.since_ns + kKeptNs)) {
      places_.erase(places_.begin());
    }
    places_.emplace(++last_, Place{std::move(key), std::move(owner), now_ns});
    return last_;
  }
  // It stays: a client may ask for the same again. Cursors are easy to guess, and the place is a
  // key that another identity may not be allowed to see.
  std::optional<std::string> find(uint64_t cursor, const std::string& owner) const {
    const std::lock_guard lock(mutex_);
    const auto found = places_.find(cursor);
    if (found == places_.end() || found->second.owner != owner) return std::nullopt;
    return found->second.key;
  }

 private:
  struct Place {
    std::string key;
    std::string owner;
    uint64_t since_ns;
  };
  mutable std::mutex mutex_;
  std::map<uint64_t, Place> places_;  // by cursor, and so in order of age
  uint64_t last_ = 0;
};

}  // namespace grey::resp

#endif  // GREY_PLUGINS_API_RESP_SCAN_PLACES_H_
