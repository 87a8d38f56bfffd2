// Finds the end of an unreadable key range by choosing start keys to probe. No I/O.
#ifndef GREY_SERVICE_KV_GAP_SEARCH_H_
#define GREY_SERVICE_KV_GAP_SEARCH_H_

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>

namespace grey::kv {

// First skips ever shorter prefixes of the failed key until a probe is readable, then determines
// the last unreadable key byte by byte. Near keys are probed first, because a probe that lands in
// a second gap skips the keys between the two.
class GapSearch {
 public:
  // A scan from `failed` was unreadable. The successor of its first byte must count as readable.
  explicit GapSearch(std::string failed) : prefix_(std::move(failed)) { probe_behind_prefix(); }

  bool done() const { return done_; }
  // The next key to probe; when done, the key at which to resume.
  const std::string& key() const { return done_ ? readable_ : probe_; }

  void record(bool readable) {
    if (!readable_.empty()) {
      (readable ? high_ : low_) = last_byte(probe_);
    } else if (!readable) {
      low_ = last_byte(probe_);
      prefix_.pop_back();
      return probe_behind_prefix();
    }
    if (readable) readable_ = probe_;
    narrow();
  }

 private:
  static constexpr int kByteValues = 256;

  static int last_byte(const std::string& key) { return static_cast<uint8_t>(key.back()); }

  void probe_behind_prefix() {
    for (; last_byte(prefix_) == kByteValues - 1; prefix_.pop_back()) low_ = kByteValues - 1;
    probe_ = prefix_;
    probe_.back() = static_cast<char>(last_byte(probe_) + 1);
  }

  void narrow() {
    if (low_ + 1 == high_) {
      // A gap that ends just before a key has no last key: the search would append 0xff forever.
      done_ = low_ < 0 || prefix_.ends_with(std::string(8, '\xff'));
      prefix_.push_back(static_cast<char>(low_));
      low_ = -1;
      high_ = kByteValues;
      step_ = 1;
    }
    step_ = std::min(step_, (high_ - low_) / 2);
    probe_ = prefix_ + static_cast<char>(low_ + step_);
    step_ *= 2;
  }

  std::string prefix_;
  std::string probe_;
  std::string readable_;  // the lowest readable probe; empty: none yet
  // Bounds of the byte after prefix_: unreadable at low_, readable at high_.
  int low_ = -1;
  int high_ = kByteValues;
  int step_ = 1;
  bool done_ = false;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_GAP_SEARCH_H_
