#include "log/encryption/run_cipher.h"

#include <array>

#include "core/check.h"
#include "grey/glue/crc32c.h"
#include "log/batch.h"

namespace grey::raft {
namespace {

constexpr char kRunPurpose[] = "grey raft log";
constexpr uint64_t kRunCountBytes = sizeof(uint32_t);
constexpr uint64_t kRunOverheadBytes = kRunCountBytes + cipher::kOverheadBytes;

constexpr char kEncryptionIsOff[] =
    "the Raft log is encrypted, but encryption is not configured; set "
    "security.encryption.key_provider. The log was not changed";
constexpr char kUnknownDataKey[] =
    "the Raft log is encrypted with a data key that is not in this node's key ring; restore the "
    "keyring file that belongs to this data directory. The log was not changed";
constexpr char kNotAuthentic[] =
    "Raft log entries have a valid checksum but fail authentication, so the log or the key ring "
    "was altered; restore this data directory, or move it away and rejoin if other nodes have "
    "replicas. The log was not changed";

Status decryption_failure(const char* text) {
  return make_status(StatusCode::permission_denied, text);
}

std::array<uint8_t, 28> associated_data(uint32_t lane, uint64_t generation, uint64_t offset,
                                        const RecordView& run) {
  std::array<uint8_t, 28> bytes{};
  WireMemory memory(bytes.data());
  WireWriter writer(&memory);
  writer.number(lane);
  writer.number(generation);
  writer.number(offset);
  writer.number(run.group);
  writer.number(encrypted_entry_count(run.body));
  return bytes;
}

}  // namespace

// The code alone would also match a file that the process may not open.
bool is_decryption_failure(Status status) {
  return status.text == kEncryptionIsOff || status.text == kUnknownDataKey ||
         is_authentication_failure(status);
}

bool is_authentication_failure(Status status) {
  return status.text == kNotAuthentic;
}

uint32_t encrypted_entry_count(ByteView body) {
  return WireReader(body).number<uint32_t>();
}

RunCipher::RunCipher(DataKeys* keys, uint32_t lane) : keys_(keys), lane_(lane) {
  if (keys) cipher_.emplace(keys, kRunPurpose);
}

EntryRun RunCipher::put_run(uint32_t group, RecordType type, const std::vector<Entry>& entries,
                            ByteWriter* out) const {
  const size_t begin = out->size();
  const auto put = type == RecordType::entry ? put_entry : put_carried;
  EntryRun run{entries.front().index, entries.front().timestamp_ms};
  if (enabled()) {
    const RecordScope scope(RecordType::encrypted_run, group, out);
    out->put(static_cast<uint32_t>(type == RecordType::entry ? entries.size() : 0));
    out->put_zeros(cipher::kHeaderBytes);
    for (const Entry& entry : entries) put(group, entry, out);
    out->put_zeros(cipher::kTagBytes);
  } else {
    for (const Entry& entry : entries) put(group, entry, out);
    run.crc = crc32c(out->view_from(begin));
  }
  run.size = static_cast<uint32_t>(out->size() - begin);
  return run;
}

// Walks the records, because a batch also holds runs that their group has since abandoned.
void RunCipher::encrypt_batch(uint64_t generation, uint64_t offset, ByteWriter* batch) {
  WireReader reader(batch->view_from(kBatchHeaderSize));
  while (const std::optional<RecordView> record = next_record(&reader)) {
    GREY_RAFT_CHECK(record->type != RecordType::entry && record->type != RecordType::carried);
    if (record->type != RecordType::encrypted_run) continue;
    const auto body_at = static_cast<uint64_t>(record->body.data - batch->data());
    const auto associated =
        associated_data(lane_, generation, offset + body_at - kRecordHeaderSize, *record);
    uint8_t* const out = batch->data() + body_at + kRunCountBytes;
    cipher_->encrypt({out + cipher::kHeaderBytes, record->body.size - kRunOverheadBytes},
                     {associated.data(), associated.size()}, out);
  }
  GREY_RAFT_CHECK(reader.done());
}

Result<ByteView> RunCipher::decrypt(const RecordView& run, uint64_t generation, uint64_t offset,
                                    std::vector<uint8_t>* buffer) {
  if (!enabled()) return decryption_failure(kEncryptionIsOff);
  if (run.body.size <= kRunOverheadBytes) return decryption_failure(kNotAuthentic);
  buffer->resize(run.body.size - kRunOverheadBytes);
  const auto associated = associated_data(lane_, generation, offset, run);
  const Status status =
      cipher_->decrypt({run.body.data + kRunCountBytes, run.body.size - kRunCountBytes},
                       {associated.data(), associated.size()}, buffer->data());
  if (status.ok()) return ByteView{buffer->data(), buffer->size()};
  return decryption_failure(status.code == StatusCode::corruption ? kNotAuthentic
                                                                  : kUnknownDataKey);
}

Status RunCipher::check_keys(const Manifest& manifest) const {
  for (const SegmentInfo& segment : manifest.segments) {
    if (segment.oldest_key == 0) continue;
    if (!enabled()) return decryption_failure(kEncryptionIsOff);
    uint8_t unused[kEncryptionKeyBytes];
    if (!keys_->derive_key(segment.oldest_key, {}, "grey raft key check", unused).ok()) {
      return decryption_failure(kUnknownDataKey);
    }
  }
  return ok_status();
}

}  // namespace grey::raft
