// Collects the offers of all reachable members and chooses the sources of a stale backup.
#ifndef GREY_SERVICE_KV_STALE_SURVEY_H_
#define GREY_SERVICE_KV_STALE_SURVEY_H_

#include <map>
#include <memory>
#include <string>
#include <tuple>
#include <vector>

#include "backup/stale_message.h"
#include "grey/backup/format.h"
#include "layout/topology.h"

namespace grey::kv {

// The source of one shard of the file.
struct StalePiece {
  uint32_t group = 0;
  SlotRange slots;
  bool is_whole = true;  // false: descendants of the group provide its other slots
  // Those that have the newest copy, all at one log position. None: the piece is missing.
  std::vector<uint32_t> nodes;
};

struct StalePlan {
  // Whether descendants of the group provide all of its slots.
  bool has_heirs_of(uint32_t group, const ShardMap& map) const;

  std::string error;               // if not empty, the backup fails
  std::vector<StalePiece> pieces;  // in order of their slots; every slot is in one
  backup::Staleness staleness;
  uint64_t highest_revision = 0;
};

// Does no I/O.
class StaleSurvey {
 public:
  StaleSurvey(std::shared_ptr<const Topology> topology, uint64_t now_ns);

  // The members to poll. When there are none, plan() is final.
  std::vector<uint32_t> pending(uint64_t now_ns) const;
  // A request was sent to `node`, so it is connected and worth a longer wait.
  void reached(uint32_t node) { peers_.at(node).connected = true; }
  void offered(uint32_t node, const StaleOffer& offer, uint64_t now_ns);

  StalePlan plan() const;

 private:
  struct Peer {
    uint64_t heard_ns = 0;
    bool connected = false;
    bool complete = false;
    std::map<uint32_t, StaleCopy> copies;  // by group
  };

  // The newest copy of one group.
  struct Candidate {
    bool supersedes(const Candidate& earlier) const;

    uint32_t group = 0;
    std::tuple<uint64_t, uint64_t, bool> position;
    StaleLineage lineage;
    std::vector<uint32_t> nodes;
    backup::ShardSource source;
  };

  std::map<uint32_t, Candidate> candidates() const;  // by group
  void add_pieces(const std::map<uint32_t, Candidate>& candidates, StalePlan* plan) const;
  std::string obstacle() const;

  std::shared_ptr<const Topology> topology_;
  std::map<uint32_t, Peer> peers_;  // by node number, this node included
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_STALE_SURVEY_H_
