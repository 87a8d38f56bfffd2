#include "grey/cipher/record_cipher.h"

#include <openssl/crypto.h>
#include <openssl/evp.h>

#include <algorithm>
#include <array>

#include "openssl_check.h"

namespace grey::cipher {
namespace {

constexpr uint64_t kKeyIdBytes = 8;
constexpr uint64_t kSaltBytes = 16;
constexpr uint64_t kNonceOffset = kKeyIdBytes + kSaltBytes;
// Far below NIST SP 800-38D's limit of 2^32 random nonces, since each record counts its overhead.
constexpr uint64_t kBytesPerSalt = uint64_t{1} << 32;
constexpr uint64_t kBytesPerUpdate = uint64_t{1} << 30;  // OpenSSL takes sizes as int

// An AES-GCM context with the key that belongs to one key id and salt.
class KeyedContext {
 public:
  // `origin` is a key id and a salt, as in a record's header.
  Status select(DataKeys* keys, const char* purpose, uint64_t key_id, const uint8_t* origin) {
    if (context_ && std::equal(origin_.begin(), origin_.end(), origin)) return ok_status();
    uint8_t key[kEncryptionKeyBytes];
    const Status status =
        keys->derive_key(key_id, {origin + kKeyIdBytes, kSaltBytes}, purpose, key);
    if (!status.ok()) return status;
    context_.reset(EVP_CIPHER_CTX_new());
    require(context_ && EVP_EncryptInit_ex(get(), EVP_aes_256_gcm(), nullptr, key, nullptr) == 1,
            "initialize AES-256-GCM");
    OPENSSL_cleanse(key, sizeof key);
    std::copy_n(origin, origin_.size(), origin_.begin());
    return ok_status();
  }

  // Returns whether the tag is right when decrypting. `tag` is an output when encrypting.
  bool run(bool encrypts, const uint8_t* nonce, ByteView associated, ByteView in, uint8_t* out,
           uint8_t* tag) {
    require(EVP_CipherInit_ex(get(), nullptr, nullptr, nullptr, nonce, encrypts ? 1 : 0) == 1,
            "set a nonce");
    update(associated, nullptr);
    update(in, out);
    if (!encrypts) control(EVP_CTRL_GCM_SET_TAG, tag);
    uint8_t unused[kTagBytes];
    int written = 0;
    if (EVP_CipherFinal_ex(get(), unused, &written) != 1) return false;
    if (encrypts) control(EVP_CTRL_GCM_GET_TAG, tag);
    return true;
  }

  const std::array<uint8_t, kNonceOffset>& origin() const { return origin_; }

 private:
  EVP_CIPHER_CTX* get() const { return context_.get(); }

  void control(int request, uint8_t* tag) {
    require(EVP_CIPHER_CTX_ctrl(get(), request, kTagBytes, tag) == 1, "access a GCM tag");
  }

  void update(ByteView in, uint8_t* out) {
    for (uint64_t done = 0; done < in.size; done += kBytesPerUpdate) {
      const int size = static_cast<int>(std::min(kBytesPerUpdate, in.size - done));
      int written = 0;
      uint8_t* const target = out != nullptr ? out + done : nullptr;
      require(EVP_CipherUpdate(get(), target, &written, in.data + done, size) == 1, "run AES-GCM");
    }
  }

  std::unique_ptr<EVP_CIPHER_CTX, decltype(&EVP_CIPHER_CTX_free)> context_{nullptr,
                                                                           EVP_CIPHER_CTX_free};
  std::array<uint8_t, kNonceOffset> origin_{};
};

uint8_t* bytes_of(std::string& text) {
  return reinterpret_cast<uint8_t*>(text.data());
}

}  // namespace

struct RecordCipher::State {
  DataKeys* keys = nullptr;
  const char* purpose = nullptr;
  KeyedContext writer;
  KeyedContext reader;
  uint64_t writer_key = 0;
  uint64_t bytes_written = 0;

  void renew_writer(uint64_t key_id) {
    uint8_t origin[kNonceOffset];
    for (uint64_t i = 0; i < kKeyIdBytes; ++i) origin[i] = static_cast<uint8_t>(key_id >> (8 * i));
    keys->fill_random(origin + kKeyIdBytes, kSaltBytes);
    require(writer.select(keys, purpose, key_id, origin).ok(), "use the active data key");
    writer_key = key_id;
    bytes_written = 0;
  }
};

uint64_t key_id_of(ByteView record) {
  if (record.size < kOverheadBytes) return 0;
  uint64_t id = 0;
  for (uint64_t i = 0; i < kKeyIdBytes; ++i) id |= uint64_t{record.data[i]} << (8 * i);
  return id;
}

RecordCipher::RecordCipher(DataKeys* keys, const char* purpose)
    : state_(std::make_unique<State>()) {
  state_->keys = keys;
  state_->purpose = purpose;
}

RecordCipher::~RecordCipher() = default;

void RecordCipher::encrypt(ByteView plaintext, ByteView associated, uint8_t* out) {
  State& state = *state_;
  const uint64_t key_id = state.keys->active_key();
  if (key_id != state.writer_key || state.bytes_written > kBytesPerSalt) state.renew_writer(key_id);
  state.bytes_written += plaintext.size + kOverheadBytes;
  std::ranges::copy(state.writer.origin(), out);
  state.keys->fill_random(out + kNonceOffset, kHeaderBytes - kNonceOffset);
  uint8_t* const ciphertext = out + kHeaderBytes;
  require(state.writer.run(true, out + kNonceOffset, associated, plaintext, ciphertext,
                           ciphertext + plaintext.size),
          "finish a record");
}

std::string RecordCipher::encrypt(ByteView plaintext, ByteView associated) {
  std::string record(plaintext.size + kOverheadBytes, '\0');
  encrypt(plaintext, associated, bytes_of(record));
  return record;
}

Status RecordCipher::decrypt(ByteView record, ByteView associated, uint8_t* out) {
  if (record.size < kOverheadBytes) {
    return make_status(StatusCode::corruption, "an encrypted record is truncated");
  }
  State& state = *state_;
  const Status status =
      state.reader.select(state.keys, state.purpose, key_id_of(record), record.data);
  if (!status.ok()) return status;
  const ByteView ciphertext{record.data + kHeaderBytes, record.size - kOverheadBytes};
  uint8_t tag[kTagBytes];
  std::copy_n(ciphertext.data + ciphertext.size, kTagBytes, tag);
  if (state.reader.run(false, record.data + kNonceOffset, associated, ciphertext, out, tag)) {
    return ok_status();
  }
  std::fill_n(out, ciphertext.size, 0);
  return make_status(StatusCode::corruption, "an encrypted record failed authentication");
}

Status RecordCipher::decrypt(ByteView record, ByteView associated, std::string* out) {
  std::string plaintext(record.size - std::min(record.size, kOverheadBytes), '\0');
  const Status status = decrypt(record, associated, bytes_of(plaintext));
  if (status.ok()) *out = std::move(plaintext);
  return status;
}

}  // namespace grey::cipher
