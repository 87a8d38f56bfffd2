#ifndef GREY_SERVICE_KV_RUNTIME_OWN_IDENTITY_H_
#define GREY_SERVICE_KV_RUNTIME_OWN_IDENTITY_H_

#include "grey/host.h"

namespace grey::kv {

inline Identity own_identity(Host* host) {
  Identity identity{};
  identity.struct_size = sizeof(identity);
  host->identity(&identity);
  return identity;
}

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_RUNTIME_OWN_IDENTITY_H_
