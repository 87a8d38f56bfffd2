// The encrypted form of a replica's copy in the quarantine directory (docs/formats/backup.md).
#ifndef GREY_SERVICE_KV_BACKUP_ENCRYPTED_EXPORT_H_
#define GREY_SERVICE_KV_BACKUP_ENCRYPTED_EXPORT_H_

#include <string>
#include <string_view>

#include "grey/cipher/record_cipher.h"
#include "grey/files.h"

namespace grey::kv {

inline constexpr char kExportDirectory[] = "quarantine";
inline constexpr char kEncryptedExportInfix[] = ".encrypted";

class ExportCipher {
 public:
  // `keys` is borrowed.
  explicit ExportCipher(DataKeys* keys);

  // The frames to write at `offset` of the file.
  std::string encrypt(std::string_view plaintext, uint64_t offset);
  // Appends the plaintext of the frame at `offset`, and advances that. Blocks.
  // `permission_denied`: the frame is intact, but its key is unknown.
  Status read_frame(File* file, uint64_t* offset, std::string* out);

 private:
  cipher::RecordCipher cipher_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_BACKUP_ENCRYPTED_EXPORT_H_
