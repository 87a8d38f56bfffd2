// How a plugin's own files are checked and mended while no node uses them: `greyctl fsck` and
// `greyctl repair`. The kernel knows none of their formats; it asks plugins of the kinds consensus,
// storage and service, which have been made but not started (see grey/offline.h), for these
// interfaces by Plugin::query().
//
// A storage engine without `Maintenance` is checked by starting it read-only and by
// Storage::submit_verify(), and mended by moving its folder, which has the plugin's name, out of
// the way: the other replicas fill it again.
//
// All interfaces here are optional. Unlike a plugin's other interfaces, they are used without
// start(). The kernel calls them one at a time from a thread that is not a loop's, while loop 0
// runs. On that thread a plugin may call Host::interface_of(), which finds only the interfaces that
// a descriptor lists in `provides`, and none of a storage engine that has not been started.
// Arguments are borrowed for the call. The enums are frozen.
#ifndef GREY_MAINTENANCE_H_
#define GREY_MAINTENANCE_H_

#include "grey/bytes.h"
#include "grey/plugin.h"
#include "grey/status.h"

namespace grey {

enum class Damage : uint32_t {
  none = 0,      // worth knowing, nothing is wrong or the next start sees to it without loss
  mendable = 1,  // repair makes it good from what else stands in the directory
  lost = 2,      // gone here; repair marks what it belonged to, and the other replicas fill that
  marked = 3,    // gone here, and known to be: the other replicas fill it after the next start
  beyond_repair = 4,  // nothing here mends it; the remedy says what a person can do
};

inline constexpr uint64_t kWholeFile = UINT64_MAX;

// Grows at the end only. Texts are whole sentences without a full stop, borrowed for the call.
// No pointer is null.
struct Finding {
  uint32_t struct_size;
  Damage damage;
  const char* path;     // relative to the data directory
  uint64_t offset;      // in bytes, or kWholeFile
  const char* meaning;  // what is wrong
  const char* remedy;   // what repair does about it, or what becomes of it without
};

// Whoever asked for the examination. Any thread. Borrowed until the call that received it returns.
class Examiner : public Handler {
 public:
  // So much of `total` is done; of an unknown total 0. As often as the plugin likes.
  virtual void progress(const char* what, uint64_t done, uint64_t total) noexcept = 0;
  virtual void found(const Finding* finding) noexcept = 0;

  // --- For repair() only, blocking. Nothing is ever deleted: it goes to the quarantine.
  // Paths are relative to the data directory. Salvage::salvage() may call these too; during a check
  // they return `failed_precondition`. After any failure the plugin must leave the file unchanged.

  // Moves a file or a folder there. Ok when there is none.
  virtual Status set_aside(const char* path) noexcept = 0;
  // Copies a file there that is about to be changed. Ok when there is none.
  virtual Status keep_copy(const char* path) noexcept = 0;

 protected:
  ~Examiner() = default;
};

// Both methods block, on a thread of their own. A failure means that nothing is known, or that not
// all was mended: a fault of the disk, or files of a newer version (`incompatible`); `error` says
// more. Damage is no failure.
//
// Plugins are checked, and then repaired, in the order consensus, storage, service. A storage
// engine is checked only if its directory exists. Unless that finds something to repair, the same
// instance is then started read-only, so check() must release its locks before it returns.
class Maintenance : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.maintenance/1";

  // Reads everything and changes nothing.
  virtual Status check(Examiner* examiner, ErrorText* error) noexcept = 0;
  // Mends what a check() has just found; not called where that was nothing `mendable` or `lost`.
  // Afterwards the node may be started: what it has lost counts for nothing until others have
  // filled it. Killed half-way, it can be called again.
  // Called on a new instance of the plugin, which has not run check(). Only findings of the kind
  // `none` are reported from here; the others were reported by the check.
  virtual Status repair(Examiner* examiner, ErrorText* error) noexcept = 0;

 protected:
  ~Maintenance() = default;
};

// Who a node is in its cluster. Grows at the end only.
struct MemberRecord {
  uint32_t struct_size;
  uint32_t number;
  uint8_t cluster_id[16];
  uint8_t instance_uuid[16];
  char node_id[72];  // NUL-terminated
  uint32_t copies;   // replicas that each piece of data has had from the beginning
};

// Answered by a service that keeps a record of the cluster. Blocking.
class ClusterRecord : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.cluster_record/1";

  // The member of this number or, when that is 0, of this name. `not_found` when there is no such
  // member or no record, `corruption` when it cannot be read.
  // `node_id` is never null. The caller sets out->struct_size; write no more than that (see
  // grey/glue/sized.h). May be called before the service's check().
  virtual Status member(uint32_t number, const char* node_id, MemberRecord* out) noexcept = 0;

 protected:
  ~ClusterRecord() = default;
};

// How the state that an engine holds stands to its group's log.
enum class LogFit : uint32_t {
  fits = 0,
  ahead = 1,   // the log has lost entries, such as some that the engine has applied
  behind = 2,  // the engine lacks what the log has let go of
  unknown = 3  // the log knows no such group
};

// Answered by a consensus plugin, after its check().
// The service obtains it from Host::interface_of(), so list it in `provides`.
class LogRecord : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.log_record/1";

  // The number of the node that the log belongs to; 0 when it does not say.
  virtual uint32_t node_number() noexcept = 0;
  // How many replicas have a vote in that of its groups which has the fewest; 0: it does not say.
  virtual uint32_t copies() noexcept = 0;
  // `label`: Storage::import_label().
  virtual LogFit compare(uint32_t group, uint64_t applied_index, uint64_t applied_term,
                         ByteView label) noexcept = 0;

 protected:
  ~LogRecord() = default;
};

}  // namespace grey

#endif  // GREY_MAINTENANCE_H_
