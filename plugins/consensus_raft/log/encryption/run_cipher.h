// Encrypts runs of entries, which are the only records with users' data. A run is also the unit of
// reading, so a read decrypts nothing of other groups. See docs/formats/raft-log.md.
#ifndef GREY_CONSENSUS_RAFT_LOG_ENCRYPTION_RUN_CIPHER_H_
#define GREY_CONSENSUS_RAFT_LOG_ENCRYPTION_RUN_CIPHER_H_

#include <optional>
#include <vector>

#include "grey/cipher/record_cipher.h"
#include "log/entry_runs.h"
#include "log/manifest.h"
#include "log/record.h"

namespace grey::raft {

// Whether data with a valid checksum could not be decrypted. Nothing may be repaired then.
bool is_decryption_failure(Status status);
// The kind of decryption failure in which the key is known.
bool is_authentication_failure(Status status);

// The number of records of type `entry` in an encrypted run. Needs no key.
uint32_t encrypted_entry_count(ByteView body);

// Use an object on one thread at a time.
class RunCipher {
 public:
  // `keys` is borrowed, and null if encryption is off.
  RunCipher(DataKeys* keys, uint32_t lane);

  bool enabled() const { return keys_ != nullptr; }

  // Appends `entries` as records of type `entry` or `carried`; the result has no position yet. With
  // encryption, they stay plaintext, and the run has no CRC, until the batch is encrypted.
  EntryRun put_run(uint32_t group, RecordType type, const std::vector<Entry>& entries,
                   ByteWriter* out) const;
  // Encrypts, in place, all runs of a batch that will be written at `offset`.
  void encrypt_batch(uint64_t generation, uint64_t offset, ByteWriter* batch);

  // Returns the records, stored in `buffer`, of the encrypted run at `offset`. The caller has
  // verified a checksum. Every error is a decryption failure.
  Result<ByteView> decrypt(const RecordView& run, uint64_t generation, uint64_t offset,
                           std::vector<uint8_t>* buffer);
  // Returns a decryption failure unless the node has every key that the manifest names.
  Status check_keys(const Manifest& manifest) const;

 private:
  DataKeys* keys_;
  uint32_t lane_;
  std::optional<cipher::RecordCipher> cipher_;
};

}  // namespace grey::raft

#endif  // GREY_CONSENSUS_RAFT_LOG_ENCRYPTION_RUN_CIPHER_H_
