// The documents of KvService::document(), by name. They take no arguments and change nothing.
#ifndef GREY_SERVICE_KV_ADMIN_DOCUMENT_TABLE_H_
#define GREY_SERVICE_KV_ADMIN_DOCUMENT_TABLE_H_

#include <functional>
#include <map>
#include <string>

#include "admin/relay.h"
#include "grey/kv_access.h"

namespace grey::kv {

struct DocumentSource {
  using Respond = std::function<void(Document)>;

  KvPermission permission;
  // Runs on loop 0, and responds once.
  std::function<void(const VerbRequest&, const Respond&)> run;
};

// Filled at startup and constant afterwards, so any loop may read it.
using DocumentTable = std::map<std::string, DocumentSource, std::less<>>;

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_ADMIN_DOCUMENT_TABLE_H_
