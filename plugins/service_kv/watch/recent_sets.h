// The latest change sets of a feed, without gaps, for readers that are slightly behind it.
#ifndef GREY_SERVICE_KV_RECENT_SETS_H_
#define GREY_SERVICE_KV_RECENT_SETS_H_

#include <boost/range/iterator_range_core.hpp>

#include <algorithm>
#include <cstdint>
#include <deque>
#include <utility>

#include "watch/page_reader.h"

namespace grey::kv {

class RecentSets {
 public:
  // Whether no set after `position` has been dropped.
  bool reaches(HistoryPosition position) const { return position >= complete_after_; }
  // Valid until the next change.
  auto after(HistoryPosition position) const {
    return boost::make_iterator_range(
        std::ranges::upper_bound(sets_, position, {}, &ReceivedSet::position), sets_.end());
  }

  void add(ReceivedSet set) {
    bytes_ += set.footprint();
    sets_.push_back(std::move(set));
  }

  // Drops the sets up to `through`, and then the oldest until the rest fits.
  void trim(uint64_t max_bytes, HistoryPosition through = 0) {
    while (!sets_.empty() && (bytes_ > max_bytes || sets_.front().position <= through)) {
      complete_after_ = sets_.front().position;
      bytes_ -= sets_.front().footprint();
      sets_.pop_front();
    }
  }

  // Drops all sets. The next one is the first after `position`.
  void reset(HistoryPosition position) {
    trim(0);
    complete_after_ = position;
  }

 private:
  std::deque<ReceivedSet> sets_;
  HistoryPosition complete_after_ = 0;
  uint64_t bytes_ = 0;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_RECENT_SETS_H_
