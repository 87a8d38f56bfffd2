// The watches of one stream that have refused events. They resume in rounds of about as many as the
// stream can serve: if all did, each would read its events again for every few that are sent.
#ifndef GREY_PLUGINS_API_ETCD_CALLS_PAUSED_WATCHES_H_
#define GREY_PLUGINS_API_ETCD_CALLS_PAUSED_WATCHES_H_

#include <cstdint>
#include <map>
#include <vector>

namespace grey::etcd {

// Watches are known by their ids.
class PausedWatches {
 public:
  // A watch counts until it accepts events or is removed.
  bool empty() const { return tickets_.empty(); }

  void refuse(int64_t id);
  void accept(int64_t id);
  void remove(int64_t id);
  // Those to resume, which have waited longest. None until each of the previous round has accepted
  // or refused events, or is removed.
  std::vector<int64_t> next_round();

 private:
  std::map<int64_t, uint64_t> tickets_;  // by id
  std::map<uint64_t, int64_t> waiting_;  // by ticket; the others are in the round
  uint64_t last_ticket_ = 0;
  uint64_t accepted_ = 0;  // in the round
};

}  // namespace grey::etcd

#endif  // GREY_PLUGINS_API_ETCD_CALLS_PAUSED_WATCHES_H_
