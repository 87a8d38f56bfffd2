#include "combined/feed_checker.h"

#include "grey/glue/mark.h"

namespace grey::sim {

void FeedChecker::on_update(const KeyUpdate& update) {
  if (!is_checking_ || !update.key.starts_with(kFeedPrefix) || !update.after) return;
  if (update.before && update.before->revision == update.after->revision) return;  // only its TTL
  const Write write{update.key, update.after->revision};
  if (!delivered_.contains(write)) owed_.insert(write);
}

void FeedChecker::on_delivery(const std::vector<KeyChange>& changes) {
  for (const KeyChange& change : changes) {
    if (change.type == KeyChange::Type::reset) is_listing_ = true;
    if (change.type == KeyChange::Type::synced) {
      is_listing_ = false;
      owed_.clear();
    }
    if (change.type != KeyChange::Type::put) continue;
    const Write write{change.key, change.revision};
    owed_.erase(write);
    const bool is_new = delivered_.insert(write).second;
    if (!is_listing_ && is_new) GREY_MARK("sim: add-ons: the feed delivers a change");
    if (!is_listing_ && !is_new) GREY_MARK("sim: add-ons: the feed repeats a change");
  }
}

void FeedChecker::set_checking(bool is_checking) {
  is_checking_ = is_checking;
  owed_.clear();
}

std::string FeedChecker::wind_up() {
  if (is_finished_) return "";
  if (is_listing_) return "the change feed does not finish its listing";
  if (!owed_.empty()) {
    return "the change feed misses " + owed_.begin()->first + " at revision " +
           std::to_string(owed_.begin()->second);
  }
  is_finished_ = true;
  return "";
}

}  // namespace grey::sim
