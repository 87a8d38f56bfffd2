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
class BackupJob final : public std::enable_shared_from_this<BackupJob> {
 public:
  using Deliver = std::function<void(Buffer piece)>;
  using Ended = std::function<void(KvCode code, std::string message)>;

  // `deliver` once for each next(), or `ended`, which is the last call.
  BackupJob(Host* host, Router* router, PeerRpc* rpc, BackupHost* backups,
            std::shared_ptr<const Topology> topology, Deliver deliver, Ended ended);

  void start(const BackupRequest& request);
  void next();
  void offered(uint32_t node, const StaleOffer& offer);
  // About once a second: asks again what failed, and keeps the views.
  void tick();
  // Ends it and calls `ended`, unless it is over already.
  void end(KvCode code, const std::string& why);
  bool over() const { return over_; }
  bool is_full() const { return request_.is_full(); }

 private:
  // Of the file, which numbers them by position.
  struct Shard {
    uint32_t group = 0;
    SlotRange slots = kAllSlots;  // to be taken from its view
    std::string after;            // engine key: all up to it is in the backup
    backup::Totals totals;        // so far
    std::vector<uint32_t> nodes;  // that have its view
    size_t replica = 0;           // that is asked, in the order of `nodes`
    PeerRpc::Call call;           // for the next page
    uint64_t failing_since_ns = 0;  // 0: it is not
    uint64_t failed_ns = 0;         // most recently
    uint64_t not_before_ns = 0;
    bool listed = false;  // its open transactions are known
    bool unchanged = false;  // of an increment: its journal has nothing new
    bool done = false;
  };

  void start_link(const KvChainRequest& request);
  PageForm form() const;
  void make_cut();
  void cut_made(const CutResult& cut);
  void cut_failed(const CutResult& cut);
  void survey();
  void begin_reading(backup::Heading heading);
  void listed(uint32_t shard, const ViewPage& page);
  bool take_link_listing_of(uint32_t shard, ByteView* listing);
  void begin_file(backup::Heading heading);
  void ask_more();
  void ask(uint32_t shard);
  void page(uint32_t shard, ViewPage page);
  void take(uint32_t shard, ViewPage page);
  void failed(uint32_t shard, ViewPageStatus status);
  void finish_shard(uint32_t shard);
  void put(std::string bytes);
  void deliver();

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
  // Set while the open transactions are listed, which precedes the file.
  std::optional<backup::Heading> pending_heading_;
  OpenTxns txns_;
  backup::Writer writer_;
  std::vector<Shard> shards_;
  uint32_t first_open_ = 0;  // all shards before it are done
  uint32_t asked_ = 0;       // pages
  size_t window_ = 2;        // the limit on pages read ahead, which grows while they are small
  backup::Totals totals_;
  std::deque<Buffer> ready_;
  uint64_t leased_ns_ = 0;
  uint64_t started_ns_ = 0;
  uint64_t hold_ns_;
  uint64_t held_before_us_ = 0;  // by cuts that failed
  bool cutting_ = false;
  bool reading_ = false;  // the views are chosen
  bool wanted_ = false;   // a piece
  bool complete_ = false;
  bool over_ = false;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_BACKUP_JOB_H_
