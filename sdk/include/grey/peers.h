// Node-to-node messages. The kernel keeps links to the other nodes, over whatever transport is
// loaded: it says hello, frames with CRCs, reconnects with back-off, and bounds what waits.
//
// A node is addressed by its *number*: its place in bootstrap_peers, counted from 1, and above
// those what the control group mints. Messages to one node, channel and route sent on one loop
// arrive in order or not at all; nothing is sent twice. A message may be lost: whoever needs an
// answer waits with a time-out and takes on_peer_down as news.
//
// Obtained from Host::peers() and shared by all plugins of the process. The service decides which
// nodes are peers (assign); other plugins observe and send. Messages are delivered only between
// members of the same cluster, except on kChannelService. They are encrypted and authenticated if
// the transport does that, and may be relayed by a third member when a direct link fails.
#ifndef GREY_PEERS_H_
#define GREY_PEERS_H_

#include "grey/bytes.h"
#include "grey/loop.h"
#include "grey/object.h"
#include "grey/status.h"

namespace grey {

// Channels are numbers fixed for ever, since they stand in frames: 1 consensus, 2 consensus
// snapshots, 3 service, 4 membership, 5 relayed links, 6 disk reports, 7 the Redis API; 64 and
// above for third parties. Channels 1 and 2 belong to whichever consensus plugin is loaded. A
// misconfigured peer may run another one, so a plugin must recognize its own messages.
inline constexpr uint32_t kChannelConsensus = 1;
inline constexpr uint32_t kChannelSnapshot = 2;
inline constexpr uint32_t kChannelService = 3;
inline constexpr uint32_t kChannelMembership = 4;

// What a node's hello said. Text is terminated. Grows at the end only. Addresses are "host:port",
// where the host may be a name.
struct PeerInfo {
  uint32_t struct_size;
  uint32_t number;            // 0: not known under any number
  uint64_t boot_nonce;        // of this run of the process
  uint8_t instance_uuid[16];  // made with the data directory
  uint8_t cluster_id[16];     // zero: belongs to no cluster yet
  char node_id[72];
  char version[24];
  char raft_address[264];  // advertised ones
  char api_address[264];
  char gossip_address[264];
  uint32_t level;  // of its data directory (docs/formats/levels.md)
  char zone[72];   // node.zone; "": none
  // Since SDK 1.3: a PeerEncryption of grey/peer_encryption.h.
  uint64_t encryption;
};

// May gain values: treat an unknown one like `closed`.
enum class PeerDown : uint32_t {
  closed = 0,       // a link broke; the node may well be alive
  refused = 1,      // nobody listens at its address: the process is gone
  goodbye = 2,      // it said that it stops
  rebooted = 3,     // its hello carries a new boot nonce
  unreachable = 4,  // time-out or no route
  rejected = 5,     // one side refused the other's hello (the log says why)
  // The process at its address has another data directory, so it is another node. This one may run
  // elsewhere: nobody knows that it is gone.
  another = 6,
};

// Told on the loop it was registered with. Each loop has its own links, so observers on different
// loops may briefly disagree. `info` is borrowed until the call returns. A node that is up may not
// have joined the cluster yet: compare PeerInfo::cluster_id. There is no call when assign() forgets
// a node; Peers::info() then returns false.
class PeerObserver : public Handler {
 public:
  // The node answers: at first, after every on_peer_down, and when its info changed.
  virtual void on_peer_up(const PeerInfo* info) noexcept = 0;
  // Its links are gone and being dialled again. Told again when a later dial tells more (such as
  // `refused` after `closed`).
  virtual void on_peer_down(uint32_t number, PeerDown reason) noexcept = 0;
  // Node `number` is this process itself: the dial came back with our own boot nonce.
  virtual void on_self(uint32_t number) noexcept = 0;

 protected:
  ~PeerObserver() = default;
};

// Receives the messages of one channel.
class PeerHandler : public Handler {
 public:
  // On which loop messages with this route are handled. Any thread, fixed once set. The result
  // is taken modulo the number of loops. A route is any number that the channel's plugin chooses.
  virtual uint32_t loop_of(uint32_t route) noexcept = 0;
  // One message, on that loop; bytes borrowed until the call returns (retain payload->owner to keep
  // them longer). `from` may be 0 for a node that has no number yet: `info` tells more.
  virtual void on_message(uint32_t from, uint32_t route, const BufferRef* payload,
                          const PeerInfo* info) noexcept = 0;

 protected:
  ~PeerHandler() = default;
};

class ProbeDone {
 public:
  // Once, on the loop that asked. Ok with `info`, as far as the node tells strangers: one that is
  // in a cluster names that and nothing else, one in none says all but `number` and `boot_nonce`.
  // Otherwise null, and `why` is a clause about the address: `refused` (nothing listens there),
  // `unreachable` (no way, no such name, or no sensible answer), `permission_denied` (one of the
  // two refuses the other: who, and why), `cancelled`. Both are borrowed until the call returns.
  virtual void probed(Status status, const PeerInfo* info, const char* why) noexcept = 0;

 protected:
  ~ProbeDone() = default;
};

class Peers : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.host.peers/1";

  // Binds a number to an address and starts dialling it; a known number gets the new address. Null
  // `address` forgets the node and closes its links. `node_id`: whose certificate is wanted there;
  // "" as long as nobody knows, and the node is believed what it calls itself. `instance_uuid`: 16
  // bytes (copied), the one data directory that the number stands for, for ever; null or zeros as
  // long as nobody knows. A process with another one gets no link under this number, in neither
  // direction (PeerDown::another). Loop 0.
  virtual void assign(uint32_t number, const char* address, const char* node_id,
                      const uint8_t* instance_uuid) noexcept = 0;

  // Dials an address (copied), says hello, hears the answer, and hangs up: no link is left, and
  // nobody's links are disturbed. `done` within 5 s. Any loop.
  virtual void probe(const char* address, ProbeDone* done) noexcept = 0;

  // One handler a channel, before the kernel listens (in Plugin::start) and until the plugin stops
  // (null). Loop 0. Messages for a channel without a handler are dropped. After null, a call may
  // still be running on another loop: post to each loop before destroying the handler.
  virtual void set_handler(uint32_t channel, PeerHandler* handler) noexcept = 0;

  // Registers for news; present peers are told at once (posted). Until remove_observer. Any loop;
  // the observer's loop for remove. The observer is not called after remove_observer() returns; a
  // plugin removes its observers before its stop() completes.
  virtual void add_observer(Loop* loop, PeerObserver* observer) noexcept = 0;
  virtual void remove_observer(Loop* loop, PeerObserver* observer) noexcept = 0;

  // Queues one message made of `parts` (copied) for the end of the turn. `unreachable`: no link
  // now; `busy`: the link's queue is full. In both cases nothing was queued. Any loop.
  // `too_large`: over 64 MiB in total. Keep messages far smaller: all channels share a link, and a
  // node that is not yet a member accepts only 1 MiB. Ok does not mean delivered. A node has no
  // link to itself.
  virtual Status send(uint32_t number, uint32_t channel, uint32_t route, const ByteView* parts,
                      uint32_t count) noexcept = 0;

  // What the node's last hello said; false if there was none. Any thread. The caller sets
  // out->struct_size. True does not mean that the node is up.
  virtual bool info(uint32_t number, PeerInfo* out) noexcept = 0;

  // Drops a link and dials again (tests, and nodes that ceased to answer). Loop 0.
  virtual void reset(uint32_t number) noexcept = 0;

 protected:
  ~Peers() = default;
};

}  // namespace grey

#endif  // GREY_PEERS_H_
