// libFuzzer target: a key ring file. No change to a ring yields keys, even with a valid checksum.
#include <cstdlib>
#include <string>

#include "encryption/key_ring.h"
#include "grey/glue/crc32c.h"
#include "grey/glue/wire.h"

namespace {

bool opens(std::string body, const greyd::SecretKey& master) {
  const uint32_t checksum = grey::crc32c(grey::view_of(body));
  grey::WireWriter<>(&body).number(checksum);
  greyd::KeyRing ring;
  return decode_key_ring(body, {&master, 1}, &ring) == greyd::RingState::open;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const greyd::SecretKey master{};
  greyd::KeyRing ring;
  ring.ids = ring.added_in = {1, 2};
  ring.origin = 1;
  ring.generation = 2 + size % 2;  // both versions
  ring.keys.resize(2);
  std::string valid = encode_key_ring(ring, master);
  valid.resize(valid.size() - sizeof(uint32_t));

  std::string changed = valid;
  for (size_t i = 0; i < size && i < changed.size(); ++i) {
    changed[i] = static_cast<char>(changed[i] ^ data[i]);
  }
  if (opens(changed, master) != (changed == valid)) std::abort();
  changed.resize(size);
  if (opens(changed, master) != (changed == valid)) std::abort();
  return 0;
}
