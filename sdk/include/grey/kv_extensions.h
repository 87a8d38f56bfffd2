// The plugin kind "extension": background work with the identity plugin:NAME. The descriptor needs
// grey.kv/1 and provides nothing. grey/glue/extension_plugin.h has a base class. Since SDK 1.3.
//
// Besides the roles that are granted to it, an extension may read and write the keys that start
// with "plugin/{NAME}/". All calls and callbacks are on loop 0.
#ifndef GREY_KV_EXTENSIONS_H_
#define GREY_KV_EXTENSIONS_H_

#include <cstdint>

#include "grey/kv_access.h"
#include "grey/plugin.h"

namespace grey {

// Never called inside a call to the KvExtension, or after its close(). Arguments are borrowed until
// the method returns.
class KvExtensionHandler : public Handler {
 public:
  // This node is now the active one. `lock_key` has `revision` for as long as that lasts, so a
  // transaction that compares it cannot take effect after another node has taken over.
  virtual void activated(ByteView lock_key, uint64_t revision) noexcept = 0;
  // It no longer is, and may be activated again later. Unless the process was paused, this comes
  // before another node is activated, except if a client has deleted the lock key.
  virtual void deactivated() noexcept = 0;
  // One event of this node's audit log, as a JSON object. Up to 4,096 events wait for loop 0.
  virtual void audit_event(ByteView json) noexcept = 0;

 protected:
  ~KvExtensionHandler() = default;
};

class KvExtension : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.kv_extension/1";

  // The extension's identity, borrowed. Query it for KvService, KvWatches and the other interfaces.
  virtual KvCaller* caller() noexcept = 0;
  // Competes with the other nodes that run this extension to be the active one, until close(). If
  // that node fails, another takes over after about ten seconds. It needs feature level 3.
  virtual void request_activation() noexcept = 0;
  // Passes the audit events from now on to the handler.
  virtual void subscribe_to_audit() noexcept = 0;
  // Ends the callbacks, and lets another node become active. `done` completes later, within a few
  // seconds. Call it exactly once, at the latest in the plugin's stop().
  virtual void close(Completion* done) noexcept = 0;

 protected:
  ~KvExtension() = default;
};

// Obtain it with query() on the KvService that the host hands out.
class KvExtensions : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.kv_extensions/1";

  // Returns one reference. `name` is that of the descriptor; `handler` is borrowed until close().
  virtual KvExtension* open(const char* name, KvExtensionHandler* handler) noexcept = 0;

 protected:
  ~KvExtensions() = default;
};

}  // namespace grey

#endif  // GREY_KV_EXTENSIONS_H_
