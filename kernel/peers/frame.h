// Frames between nodes: the format is specified in docs/formats/peer-frames.md.
#ifndef GREY_KERNEL_PEERS_FRAME_H_
#define GREY_KERNEL_PEERS_FRAME_H_

#include <array>
#include <cstdint>
#include <functional>
#include <vector>

#include "grey/glue/bytes.h"
#include "grey/peers.h"
#include "grey/status.h"
#include "levels.h"

namespace greyd {

inline constexpr uint32_t kFrameHeaderBytes = 20;
inline constexpr uint32_t kMaxFrameBytes = 64u << 20;   // of a payload
inline constexpr uint32_t kMaxGenesisBytes = 1u << 20;  // from a node outside of this cluster
inline constexpr uint32_t kMaxHelloBytes = 4096;        // from who has not proven to be a node

// `alive` says nothing but that its sender's loop runs and the way is open. `ask` is answered by
// `vouch`, whoever asks.
enum class FrameType : uint8_t {
  hello = 1,
  hello_ack = 2,
  message = 3,
  goodbye = 4,
  alive = 5,
  ask = 6,
  vouch = 7,
};

struct FrameHeader {
  FrameType type = FrameType::message;
  uint32_t channel = 0;
  uint32_t route = 0;
};

// The frame as one buffer, its payload gathered from `parts`.
grey::Buffer encode_frame(const FrameHeader& header, const grey::ByteView* parts, uint32_t count);

// Cuts a byte stream into frames. Bad bytes are an error after which the link must be closed:
// nothing behind them can be trusted.
class FrameReader {
 public:
  using Sink = std::function<void(const FrameHeader&, grey::Buffer payload)>;

  // Payloads above `limit` are an error.
  void set_limit(uint32_t limit) { limit_ = limit; }

  // Takes all of `bytes`, calling `sink` for each frame that became whole. `corruption` says what
  // is wrong. The sink may call stop(); the rest is then dropped.
  grey::Status feed(grey::ByteView bytes, const Sink& sink);

  void stop() { stopped_ = true; }

  // What is held for a frame of which not all has arrived.
  uint64_t held_bytes() const { return payload_.size(); }
  bool in_frame() const { return header_have_ != 0; }

 private:
  grey::Status read_header();
  grey::Status finish(const Sink& sink);

  uint32_t limit_ = kMaxFrameBytes;
  bool stopped_ = false;
  uint8_t header_bytes_[kFrameHeaderBytes] = {};
  uint32_t header_have_ = 0;
  FrameHeader header_;
  uint32_t crc_ = 0;
  grey::Buffer payload_;
  uint64_t payload_have_ = 0;
};

// What a process shows to one node and to nobody else. That node asks for it at the address where
// the process ought to be, and so learns whether it speaks with that one.
using Token = std::array<uint8_t, 16>;

// Why a node gets no link. The numbers stand in frames; one that is not known here is told by its
// text.
enum class RefusalCode : uint16_t {
  none = 0,
  level = 1,        // one of the two does not read what the other one writes
  cluster = 2,      // they belong to different clusters
  copy = 3,         // one's data directory is a copy of the other's
  number = 4,       // no other member of this cluster has its number
  address = 5,      // another process answers where it ought to be
  links = 6,        // it has too many links already
  certificate = 7,  // what it has shown does not stand for it
  removed = 8,      // it was a member, and is none any more
  encryption = 9,   // the cluster requires encryption at rest
};

// `text` says what is wrong and what to do. It goes on from the name of the node that is refused,
// so that it can be read on either.
struct Refusal {
  RefusalCode code = RefusalCode::none;
  std::string text;

  explicit operator bool() const { return code != RefusalCode::none; }
};

// A hello's payload: who speaks, and what it reads.
struct Hello {
  grey::PeerInfo info = {};
  LevelRange levels = kLevels;
  Refusal refusal;   // in an ack: of the other side
  Token token = {};  // not in an ack
};

std::string encode_hello(const Hello& hello);
// False for bytes that are no hello.
bool decode_hello(grey::ByteView bytes, Hello* hello);

// The payload of `ask` and `vouch`: tokens that were shown to node `number`. An answer has those of
// the question that are the answering process' own.
struct TokenList {
  uint32_t number = 0;
  std::vector<Token> tokens;
};
// So many fit into a frame from anybody.
inline constexpr size_t kMaxListedTokens = (kMaxHelloBytes - 4) / sizeof(Token);

std::string encode_tokens(const TokenList& list);
bool decode_tokens(grey::ByteView bytes, TokenList* list);

bool is_in_cluster(const grey::PeerInfo& info);
// Both in the same one, or both in none.
bool is_same_cluster(const grey::PeerInfo& one, const grey::PeerInfo& other);

// Why the node that says `hello` cannot have a link with the node `own`, or nothing. Both ends ask
// it, since either may learn something (such as its cluster) after the other has agreed.
Refusal refusal_of(const Hello& hello, const grey::PeerInfo& own);
// The part of it that holds for whoever wants no link.
Refusal refusal_by_level(const Hello& hello, const grey::PeerInfo& own);

}  // namespace greyd

#endif  // GREY_KERNEL_PEERS_FRAME_H_
