// One backup: a cut, then page by page what the views behind its fences hold, from whichever
// replica has one. A stale backup surveys the reachable replicas instead of making a cut. An
// increment of continuous backup reads only the journals in its views.
#ifndef GREY_SERVICE_KV_BACKUP_JOB_H_
#define GREY_SERVICE_KV_BACKUP_JOB_H_

#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "backup/backup_request.h"
#include "backup/chain_calls.h"
#include "backup/cut.h"
#include "backup/open_txns.h"
#include "backup/stale_survey.h"
#include "backup/view_message.h"
#include "grey/backup/writer.h"
#include "layout/topology.h"
#include "runtime/peer_rpc.h"

namespace grey::kv {

// What a job asks for. On loop 0.
class BackupHost {
 public:
  // Asks `node`, which may be this one, for its share in a stale backup; the response goes to
  // offered(). False: it cannot be asked now.
  virtual bool ask_offer(uint32_t node, const FenceId& backup) = 0;
  virtual void lease(const FenceId& fence, uint64_t duration_ns) = 0;
  virtual std::string access_rules() = 0;

 protected:
  ~BackupHost() = default;
};

// On loop 0.
class BackupJob {
 public:
  using Deliver = std::function<void(Buffer piece)>;
  using Ended = std::function<void(KvCode code, std::string message)>;

  // `deliver` once for each next(), or `ended`, which is the last call.
  BackupJob(Host* host, Router* router, PeerRpc* rpc, BackupHost* backups,
            std::shared_ptr<const Topology> topology, Deliver deliver, Ended ended);

  // May return inside next() or end().
  Async<> run(BackupRequest request);
  void next();
  void offered(uint32_t node, const StaleOffer& offer);
  // Ends it and calls `ended`, unless it is over already.
  void end(KvCode code, const std::string& why);
  bool over() const { return scope_.stopping(); }
  bool is_full() const { return request_.is_full(); }

 private:
  // The open transactions of all shards are listed before any keys are read.
  enum class Pass { listings, keys };

  // Of the file, which numbers them by position.
  struct Shard {
    uint32_t group = 0;
    SlotRange slots = kAllSlots;  // to be taken from its view
    std::string after;            // engine key: all up to it is in the backup
    backup::Totals totals;        // so far
    std::vector<uint32_t> nodes;  // that have its view
    size_t replica = 0;           // that is asked, in the order of `nodes`
    bool asked = false;           // for the next page
    uint64_t failing_since_ns = 0;  // 0: it is not
    uint64_t failed_ns = 0;         // most recently
    uint64_t not_before_ns = 0;
    bool unchanged = false;  // of an increment: its journal has nothing new
    bool done = false;       // with the current pass
  };

  uint64_t next_tick_ns() const;
  PageForm form() const;
  Async<> prepare_link(KvChainRequest request);
  Async<bool> cut_shards();
  void cut_failed(const CutResult& cut, uint64_t hold_ns);
  void use_cut(const CutResult& cut);
  Async<> survey_replicas();
  Async<> list_txns();
  Async<> write_file();
  void complete_heading();
  Async<> read_shards(Pass pass);
  Async<> read_page(Pass pass, uint32_t shard);
  void take_listing(uint32_t shard, ByteView listing);
  void take_keys(uint32_t shard, ViewPage page);
  void failed(uint32_t shard, ViewPageStatus status);
  void finish_shard(uint32_t shard);
  void deliver();

  Scope scope_;
  const uint64_t started_ns_;
  Host* host_;
  Router* router_;
  PeerRpc* rpc_;
  BackupHost* backups_;
  std::shared_ptr<const Topology> topology_;
  Deliver deliver_;
  Ended ended_;
  BackupRequest request_;
  std::optional<JournalMark> mark_;  // of an increment
  std::string marked_rules_;         // the access rules that the mark refers to
  FenceId fence_{};
  std::optional<StaleSurvey> survey_;  // of a stale backup
  StalePlan stale_plan_;
  backup::Heading heading_;
  OpenTxns txns_;
  backup::Writer writer_;
  std::vector<Shard> shards_;
  uint32_t asked_ = 0;       // pages
  size_t window_ = 2;        // the limit on pages read ahead, which grows while they are small
  backup::Totals totals_;
  std::deque<std::string> ready_;
  bool wanted_ = false;  // a piece
  Signal progress_;      // a page has arrived or failed, or a piece is wanted
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_BACKUP_JOB_H_
