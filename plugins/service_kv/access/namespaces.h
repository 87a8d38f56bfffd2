// Implements KvNamespaces. A reservation is an ordinary key, so it needs no format of its own.
#ifndef GREY_SERVICE_KV_NAMESPACES_H_
#define GREY_SERVICE_KV_NAMESPACES_H_

#include <cstdint>

#include "access/client_context.h"
#include "grey/glue/plugin.h"
#include "grey/kv_namespaces.h"

namespace grey::kv {

// Its references are those of `owner`. `parts` outlives it, and is empty until the service starts.
class Namespaces final : public InterfaceOf<KvNamespaces> {
 public:
  Namespaces(Object* owner, const ServiceParts* parts) : InterfaceOf(owner), parts_(parts) {}

  uint32_t feature_level(Loop* loop) noexcept override;
  void inspect(Loop* loop, const char* name, KvConsistency consistency,
               KvNamespaceDone* done) noexcept override;
  void reserve(Loop* loop, const char* name, KvNamespaceDone* done) noexcept override;
  void renew(Loop* loop, const char* name, KvNamespaceDone* done) noexcept override;
  uint32_t write_quorum(Loop* loop) noexcept override;

 private:
  // Null before the service starts and after it has stopped.
  Router* router_of(Loop* loop) const;
  // Responds and returns null if the call cannot start.
  Router* admit(Loop* loop, const char* name, KvNamespaceDone* done) const;

  const ServiceParts* const parts_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_NAMESPACES_H_
