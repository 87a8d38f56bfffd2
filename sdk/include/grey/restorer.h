// How a service fills a node that has no data from a backup, offline: `greyctl snapshot restore`.
#ifndef GREY_RESTORER_H_
#define GREY_RESTORER_H_

#include "grey/object.h"
#include "grey/status.h"

namespace grey {

// Borrowed until Restorer::restore() returns.
class RestoreObserver : public Handler {
 public:
  // So many bytes of the backup have been read. On the thread of restore().
  virtual void progress(uint64_t input_bytes) noexcept = 0;

 protected:
  ~RestoreObserver() = default;
};

// Answered by Plugin::query() of a service that has been made, not started; the storage engine has
// been.
// Optional. The engine is empty and writable; obtain it from Host::interface_of(), which may be
// called on the thread of restore(). Consensus has not been started. See grey/offline.h.
class Restorer : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.restorer/1";

  // Reads a backup by OfflineHost::read_input() into the engine and makes it durable. `number`: the
  // node's place in cluster.bootstrap_peers, from 1; 0: not known. `outcome` gets a sentence
  // without a full stop: what was restored, or what is wrong. Then, whatever was written counts for
  // nothing. Blocking, on a thread that is no loop's.
  // Called at most once on an instance. Only a failure voids what was written: the kernel then
  // removes the directories of the storage and consensus plugins and `service_kv`, but no others.
  virtual Status restore(uint32_t number, RestoreObserver* observer,
                         ErrorText* outcome) noexcept = 0;

 protected:
  ~Restorer() = default;
};

}  // namespace grey

#endif  // GREY_RESTORER_H_
