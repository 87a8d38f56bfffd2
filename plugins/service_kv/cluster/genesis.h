// How blank nodes become one cluster, exactly once (docs/formats/genesis.md).
//
// Every blank node tells every peer what it was configured with. When all are there, blank and of
// one mind, the first entry of the list mints the record and has it synced everywhere; it joins
// when all have answered, and the others on its word. The hello of a node that has joined is such a
// word too, so a lost message costs time and nothing else.
#ifndef GREY_SERVICE_KV_GENESIS_H_
#define GREY_SERVICE_KV_GENESIS_H_

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "backup/initial_data.h"
#include "cluster/genesis_message.h"
#include "cluster/split_guard.h"
#include "grey/glue/ref.h"
#include "grey/host.h"
#include "grey/peers.h"
#include "runtime/component.h"

namespace grey::kv {

// Everything on loop 0.
class Genesis final : public Component, private PeerObserver, private Task {
 public:
  using Joined = std::function<void(const GenesisRecord&)>;

  // `joined` comes once, from start() or later, when identity and record are durable.
  // `guard`, if given, may veto a new cluster. `data` is required if a backup was restored.
  Genesis(Host* host, ClusterSettings settings, Joined joined, const SplitGuard* guard = nullptr,
          InitialData* data = nullptr);
  ~Genesis();

  // Goes on from what the disk holds. May block. An error is a sentence about damage or about a
  // data directory that contradicts itself.
  Status start(ErrorText* error);
  void stop(Stopped stopped) override;

  void listen(PeerRpc* rpc) override;
  // One message of a genesis type; false: malformed.
  bool on_message(uint32_t from, const PeerInfo* info, ByteView payload);

  // What it waits for, for a person; "" once joined.
  const std::string& problem() const { return problem_; }
  bool needs_operator() const { return needs_operator_; }  // to resolve problem()
  bool joined() const { return joined_; }
  // The node has joined since its start, and not in an earlier run or release.
  bool is_new() const { return is_new_; }

 private:
  struct PeerView {
    bool up = false;
    PeerDown down = PeerDown::closed;  // why it is not up
    PeerInfo info{};
    std::optional<ClusterSettings> settings;  // since the link came up
    Uuid record_id{};
    bool accepted = false;
    RevisionProposal revisions;
  };

  void on_peer_up(const PeerInfo* info) noexcept override;
  void on_peer_down(uint32_t number, PeerDown reason) noexcept override;
  void on_self(uint32_t number) noexcept override;
  void run() noexcept override;  // the timer

  // In genesis_restore.cc.
  Status load_restored(ErrorText* error);
  RevisionStart agreed_revisions() const;
  bool prepare_data();

  void tell_state(uint32_t number);
  void send(uint32_t number, const GenesisMessage& message);
  void evaluate();
  std::string obstacle(LogLevel* level);
  std::string veto(LogLevel* level) const;
  std::string peer_obstacle(uint32_t number, const PeerView& peer) const;
  std::string identity_obstacle() const;
  void drive();
  GenesisRecord mint() const;
  void on_state(uint32_t from, const PeerInfo* info, const GenesisMessage& message);
  void on_invitation(uint32_t from, const GenesisRecord& record);
  void on_offer(uint32_t from, const GenesisRecord& record);
  void save(GenesisRecord record);
  void saved(Status status, const GenesisRecord& record);
  void not_written(std::string why);
  void join();
  void say(LogLevel level, std::string problem);

  Host* host_;
  ClusterSettings settings_;
  uint32_t restored_number_ = 0;  // for which the data here was restored; 0: for any
  Joined on_joined_;
  const SplitGuard* guard_;
  InitialData* data_;
  enum class DataState { ready, unprepared, preparing } data_state_ = DataState::ready;
  std::optional<RestoredRevisions> restored_revisions_;
  Identity identity_{};
  uint32_t own_number_ = 0;
  std::map<uint32_t, PeerView> peers_;   // without this node
  std::optional<GenesisRecord> record_;  // durable here
  // Whether a record is being written: until that has ended, however long it takes, nobody may
  // begin another one.
  bool saving_ = false;
  bool may_write_ = true;    // not after a write that failed, until the timer comes
  std::string write_error_;  // of that write
  bool joined_ = false;
  bool is_new_ = false;
  bool observing_ = false;
  std::string refusal_;  // why an offer was refused
  std::string problem_;
  bool needs_operator_ = false;
  Ref<Timer> timer_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_GENESIS_H_
