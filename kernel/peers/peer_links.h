// The kernel's node-to-node links: grey::Peers over whatever transport is loaded.
//
// Every loop has one outbound link to each assigned node and sends only on its own, so no lock is
// on the way of a message; what arrives comes on links that the others dialled. Uses SDK interfaces
// only, so it runs on real and on simulated loops.
#ifndef GREY_KERNEL_PEERS_PEER_LINKS_H_
#define GREY_KERNEL_PEERS_PEER_LINKS_H_

#include <array>
#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "grey/common/striped_mutex.h"
#include "grey/glue/plugin.h"
#include "grey/notices.h"
#include "grey/peer_directory.h"
#include "grey/peer_encryption.h"
#include "grey/peers.h"
#include "grey/transport.h"
#include "peers/claims.h"
#include "peers/foreign_contacts.h"
#include "peers/relay_drain.h"

namespace greyd {

struct PeerLinksOptions {
  std::string listen_address;                // network.raft_addr
  uint64_t dial_timeout_ns = 1'000'000'000;  // of one attempt, hello included
  uint64_t first_backoff_ns = 20'000'000;    // between attempts, doubling
  uint64_t last_backoff_ns = 500'000'000;
  // A link on which nothing came back for so long, though something was sent, is dialled anew.
  uint64_t silence_ns = 3'000'000'000;
  uint64_t max_queued_bytes = 64ull << 20;   // on one link; then only HeartbeatReserve admits more
  std::vector<std::string> peer_names = {};  // security.tls.peer_names
  // Of cluster.bootstrap_peers: where a member that shows no certificate may have moved to.
  std::vector<std::string> known_hosts = {};
  uint64_t max_strangers = 256;  // on one loop; members that have not said hello yet are among them
  grey::PeerEncryption encryption = grey::kPeerEncryptionUnknown;  // of this node
};

// What the links stand on. All borrowed for the life of the PeerLinks.
struct PeerLinksWorld {
  std::vector<grey::Loop*> loops;
  grey::Transport* transport = nullptr;
  grey::Random* random = nullptr;
  grey::Log* log = nullptr;
  grey::Meter* meter = nullptr;
  std::function<void(grey::Identity*)> identity;          // any thread
  std::function<Token()> secret;                          // that nobody can guess; any thread
  std::function<void(const std::string&)> known_as = {};  // PeerDirectory::known_as; loop 0
  grey::Notices* notices = nullptr;                       // optional
};

// A dialler sees to it that something is sent in every beat; that many without an answer are
// silence.
inline constexpr uint32_t kSilentBeats = 8;

class LoopLinks;

class PeerLinks final : public grey::Implements<grey::Peers>, private grey::Acceptor {
 public:
  PeerLinks(PeerLinksWorld world, PeerLinksOptions options);

  // Listens and begins to dial: once all plugins were started, so that handlers are in place. Loop
  // 0.
  grey::Status start(grey::ErrorText* error);

  // Our identity changed (number or cluster id): says hello anew on all links. Loop 0.
  void identity_changed();

  // Says goodbye on every link and closes; dials and listens no more. `done` on loop 0 when no link
  // is left. Also right if start() was never called. Loop 0.
  void stop(grey::Completion* done);

  // grey::Peers
  void assign(uint32_t number, const char* address, const char* node_id,
              const uint8_t* instance_uuid) noexcept override;
  void probe(const char* address, grey::ProbeDone* done) noexcept override;
  void set_handler(uint32_t channel, grey::PeerHandler* handler) noexcept override;
  void add_observer(grey::Loop* loop, grey::PeerObserver* observer) noexcept override;
  void remove_observer(grey::Loop* loop, grey::PeerObserver* observer) noexcept override;
  grey::Status send(uint32_t number, uint32_t channel, uint32_t route, const grey::ByteView* parts,
                    uint32_t count) noexcept override;
  bool info(uint32_t number, grey::PeerInfo* out) noexcept override;
  void reset(uint32_t number) noexcept override;
  grey::Object* query(const char* interface_id) noexcept override;

  // For the links themselves; any thread.
  const PeerLinksWorld& world() const { return world_; }
  const PeerLinksOptions& options() const { return options_; }
  // Our hello: the identity, with the number found by dialling ourselves while there is none yet.
  grey::PeerInfo own_info();
  void learn_info(const grey::PeerInfo& info);
  void learn_self(uint32_t number);
  std::string address_of(uint32_t number);  // empty if there is none
  std::string name_of(uint32_t number);     // for messages: the node id, or "member #N"
  // Whether the node with this number may be the one that says so of itself: it has the data
  // directory that the number stands for, or nobody knows that yet.
  bool may_be(uint32_t number, const grey::PeerInfo& hello);
  // Nothing if what the other side of the stream has shown stands for the node with this number, or
  // if it has shown nothing. `hello` is what it calls itself, null before it has: it counts where
  // nobody has said who that node is.
  Refusal certificate_refusal(grey::Stream* stream, uint32_t number, const grey::PeerInfo* hello);
  // Whether what the other side has shown stands for some member of this cluster. Without a
  // cluster, or if it has shown nothing, it may be anybody.
  bool may_be_member(grey::Stream* stream);
  // Why somebody with this data directory is refused for ever, or nothing.
  Refusal refusal_of_expelled(const grey::PeerInfo& hello);
  // Why a member gets no link under PeerEncryptionRule, or nothing.
  Refusal refusal_of_plaintext(const grey::PeerInfo& hello) const;
  // The other side refuses this process as expelled.
  void tell_expelled(const std::string& why);
  // Where the node with this number says that it is, if that is another address than the recorded
  // one and if it knows whose data directory the number stands for; else "".
  std::string new_address_of(uint32_t number, const grey::PeerInfo& hello);
  // Whether the process at the other end of a stream to another place than the recorded one may be
  // the member, if it says so: what a node is called there is no secret.
  bool may_be_at(grey::Stream* stream, const std::string& recorded, const std::string& place) const;
  // The node has proven to be at this address: it is dialled there from now on.
  void move(uint32_t number, const std::string& address);
  // As which node of our directory the other side can be asked for; 0: as none.
  uint32_t number_of(const grey::PeerInfo& hello, const grey::PeerInfo& own);
  // What this process shows to the node with this number.
  Token token_for(uint32_t number);
  // Of the tokens that somebody has shown to a node, those that were this process' to that node; to
  // whichever if its number is 0.
  TokenList own_tokens(const TokenList& shown);
  bool is_own(const Token& token);  // whoever it was shown to
  grey::PeerHandler* handler(uint32_t channel);
  // A process has proven to be this node: it is alive, so links to it that wait for their next
  // attempt, or lead to an earlier run of it, dial now.
  void hurry(uint32_t number, uint64_t boot_nonce);
  // Whether the sender of this hello, which a relay calls `number`, is that member of this cluster.
  bool accepts_relayed(uint32_t number, const Hello& hello);
  // Reports that the node is reached through the member `via`; 0: no longer. Loop 0.
  void report_relay(uint32_t number, uint32_t via);
  // Runs `action` on that loop for its links, if there is such a loop.
  void on_loop(uint32_t index, std::function<void(LoopLinks&)> action);
  ForeignContacts& foreign() { return foreign_; }
  RelayDrain& relay_drain() { return relay_drain_; }
  Claims& claims() { return claims_; }
  // Has the open claims to be this node settled; all links are told.
  void call_back(uint32_t number);
  void settle(const std::vector<std::shared_ptr<Claim>>& asked, const std::vector<Token>& own);
  uint64_t beat_ns() const { return options_.silence_ns / kSilentBeats; }
  // Memory for large frames that arrive, of all links together; false when it is used up.
  bool hold_bytes(uint64_t bytes);
  void release_bytes(uint64_t bytes) { held_bytes_ -= bytes; }
  void count_received(uint64_t bytes) { received_bytes_->add(static_cast<double>(bytes)); }
  void count_sent(uint64_t bytes) { sent_bytes_->add(static_cast<double>(bytes)); }
  void count_bad_frame() { bad_frames_->add(1); }
  void count_refused() { refused_links_->add(1); }

 private:
  class DirectoryFace final : public grey::InterfaceOf<grey::PeerDirectory> {
   public:
    explicit DirectoryFace(PeerLinks* links) : InterfaceOf(links), links_(links) {}
    void expel(const uint8_t* instance_uuid, const char* why) noexcept override;
    void set_observer(grey::ExpulsionObserver* observer) noexcept override;
    bool address(uint32_t number, char* out, uint32_t size) noexcept override;
    void known_as(const char* host) noexcept override;

   private:
    PeerLinks* links_;
  };

  class RoutesFace final : public grey::InterfaceOf<grey::PeerRoutes> {
   public:
    explicit RoutesFace(PeerLinks* links) : InterfaceOf(links), links_(links) {}
    bool is_relayed(uint32_t number) noexcept override;

   private:
    PeerLinks* links_;
  };

  struct EncryptionRuleFace final : grey::InterfaceOf<grey::PeerEncryptionRule> {
    explicit EncryptionRuleFace(PeerLinks* links) : InterfaceOf(links), owner(links) {}
    void require_encryption(bool value) noexcept override;
    PeerLinks* const owner;
    std::atomic<bool> is_required{false};
  };

  ~PeerLinks() override;
  void on_accept(grey::Stream* stream) noexcept override;
  LoopLinks* current();
  // Runs `action` on each loop for its links.
  void on_each_loop(std::function<void(LoopLinks&)> action);

  const PeerLinksWorld world_;
  const PeerLinksOptions options_;
  std::vector<std::unique_ptr<LoopLinks>> links_;  // one a loop
  grey::Ref<grey::Listener> listener_;
  bool started_ = false;
  Claims claims_;
  std::atomic<uint64_t> held_bytes_{0};
  DirectoryFace directory_face_{this};
  RoutesFace routes_face_{this};
  EncryptionRuleFace encryption_rule_{this};
  ForeignContacts foreign_{this, world_.loops[0]};
  RelayDrain relay_drain_{world_.loops[0], world_.log, beat_ns()};
  grey::ExpulsionObserver* expulsion_observer_ = nullptr;  // loop 0

  grey::StripedMutex handlers_mutex_;
  std::map<uint32_t, grey::PeerHandler*> handlers_;

  std::mutex mutex_;  // of what is below
  struct Entry {
    std::string address;
    std::string node_id;                      // empty: unknown
    std::array<uint8_t, 16> instance_uuid{};  // zeros: unknown

    bool may_be(const grey::PeerInfo& hello) const;
    bool is(const grey::PeerInfo& hello) const;  // for certain
  };
  std::map<uint32_t, Entry> directory_;
  std::map<uint32_t, Token> tokens_;                         // shown to each node of the directory
  std::map<std::array<uint8_t, 16>, std::string> expelled_;  // why, by data directory
  std::map<uint32_t, grey::PeerInfo> infos_;
  uint32_t self_number_ = 0;

  grey::Ref<grey::Instrument> received_bytes_;
  grey::Ref<grey::Instrument> sent_bytes_;
  grey::Ref<grey::Instrument> bad_frames_;
  grey::Ref<grey::Instrument> refused_links_;
  grey::Ref<grey::Instrument> relayed_links_;
};

}  // namespace greyd

#endif  // GREY_KERNEL_PEERS_PEER_LINKS_H_
