// Implements grey/kv_extensions.h.
#ifndef GREY_SERVICE_KV_EXTENSION_EXTENSION_HOST_H_
#define GREY_SERVICE_KV_EXTENSION_EXTENSION_HOST_H_

#include <optional>

#include "access/client_gateway.h"
#include "extension/audit_feed.h"
#include "grey/kv_extensions.h"

namespace grey::kv {

// It lives as long as `plugin`, whose references it shares. On loop 0.
class ExtensionHost final : public InterfaceOf<KvExtensions> {
 public:
  ExtensionHost(Object* plugin, ClientGateway* gateway) : InterfaceOf(plugin), gateway_(gateway) {}

  // Once the gateway has its audit log, and before any request. Extensions' jobs run in `scope`.
  void start(Scope* scope);
  KvExtension* open(const char* name, KvExtensionHandler* handler) noexcept override;

 private:
  ClientGateway* const gateway_;
  Scope* scope_ = nullptr;
  std::optional<AuditFeed> audit_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_EXTENSION_EXTENSION_HOST_H_
