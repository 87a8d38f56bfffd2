// Seals around messages: who has no key of the cluster can neither read nor write nor repeat them.
// docs/formats/swim-messages.md, "Seals", is the specification.
#ifndef GREY_PLUGINS_MEMBERSHIP_SWIM_SEALS_H_
#define GREY_PLUGINS_MEMBERSHIP_SWIM_SEALS_H_

#include <openssl/evp.h>

#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "grey/bytes.h"
#include "grey/membership_keys.h"
#include "replay_window.h"

namespace grey::swim {

// Whether the bytes begin like a sealed message.
bool is_sealed(ByteView bytes);

// One thread.
class Seals {
 public:
  // `own_run`: the boot nonce of this process.
  explicit Seals(uint64_t own_run);
  ~Seals();

  // In place of the keys before.
  void use(const MembershipKeyRing& ring);
  // Whether there is a key to seal with.
  bool can_seal() const { return sealing_ != 0; }

  // There is a link to this run of a node: it is heard from now on, and its earlier ones no more.
  void meet(const std::string& node_id, uint64_t run);

  // What only the present run of that node can open, once; "" if it was never met, or nothing can
  // be sealed.
  std::string seal(const std::string& receiver, std::string_view message);

  // The message in `sealed`. False, with `message` as it was, if no node that was met has sealed it
  // for this one with a key of the ring, or if it was opened before.
  bool open(ByteView sealed, std::string* message);

 private:
  using Secret = std::array<uint8_t, 32>;
  // Another node, under one id for ever, and the run that speaks for it now.
  struct Node {
    uint64_t run = 0;
    // Of what was sealed for it. Never begins anew, so no key ever sees a counter twice, even if
    // news of its runs come out of order.
    uint64_t sent = 0;
    ReplayWindow heard;
    std::map<uint32_t, Secret> to;  // by the ring's key: what messages for it are sealed with
    std::map<uint32_t, Secret> from;
  };
  struct FreeContext {
    void operator()(EVP_CIPHER_CTX* context) const { EVP_CIPHER_CTX_free(context); }
  };
  struct FreeCipher {
    void operator()(EVP_CIPHER* cipher) const { EVP_CIPHER_free(cipher); }
  };

  // The key of one direction between two runs, worked out once. Null: the ring has no such key.
  const Secret* key_between(std::map<uint32_t, Secret>* known, uint32_t key_id, uint64_t from,
                            uint64_t to);
  void forget_keys();

  const uint64_t own_run_;
  const std::unique_ptr<EVP_CIPHER, FreeCipher> cipher_;
  const std::unique_ptr<EVP_CIPHER_CTX, FreeContext> context_;
  std::map<uint32_t, Secret> ring_;  // by id
  uint32_t sealing_ = 0;
  std::map<std::string, Node> nodes_;
};

}  // namespace grey::swim

#endif  // GREY_PLUGINS_MEMBERSHIP_SWIM_SEALS_H_
