// Backups of the whole cluster: its content at one moment, as the bytes of a file
// (docs/formats/backup.md). Obtain KvBackups with query() on KvService or KvCaller. A backup needs
// read permission for every key.
#ifndef GREY_KV_BACKUP_H_
#define GREY_KV_BACKUP_H_

#include "grey/bytes.h"
#include "grey/kv.h"
#include "grey/loop.h"
#include "grey/object.h"

namespace grey {

// Called on the loop that the backup was opened on, never inside a call to it.
class KvBackupSink : public Handler {
 public:
  // What comes next in the file. Once for each next(); borrowed until the call returns.
  virtual void piece(const BufferRef* bytes) noexcept = 0;
  // In place of a piece, and the last call: the file is complete (`ok`), or why it never will be.
  virtual void ended(KvCode code, const char* message) noexcept = 0;

 protected:
  ~KvBackupSink() = default;
};

// A backup that is being made. All methods, and release, on its loop. Releasing it ends it: the
// sink is not called any more.
class KvBackup : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.kv_backup/1";

  // Asks for one more piece; not before the last one has come.
  virtual void next() noexcept = 0;

 protected:
  ~KvBackup() = default;
};

class KvBackups : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.kv_backups/1";

  // Begins a backup, with one reference for the caller. `sink` is borrowed until release or
  // ended(). Writes wait for some milliseconds before the first piece comes.
  virtual KvBackup* open(Loop* loop, KvBackupSink* sink) noexcept = 0;

 protected:
  ~KvBackups() = default;
};

}  // namespace grey

#endif  // GREY_KV_BACKUP_H_
