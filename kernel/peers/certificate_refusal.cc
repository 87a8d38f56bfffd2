#include "peers/certificate_refusal.h"

#include "grey/certificate.h"
#include "grey/credentials/node_names.h"
#include "grey/glue/address.h"
#include "grey/glue/ref.h"

namespace greyd {

Refusal refusal_by_names(grey::Stream* stream, const std::string& node_id,
                         const std::string& address, const std::vector<std::string>& peer_names) {
  const auto shown = grey::query_interface<grey::PeerCertificate>(stream);
  if (!shown) return {};
  std::vector<std::string> names;
  std::string list;
  for (uint32_t i = 0; i < shown->name_count(); ++i) {
    names.emplace_back(shown->name(i));
    list += (list.empty() ? "" : ", ") + names.back();
  }
  const std::string host = grey::host_of(address);
  if (grey::credentials::stands_for(names, {node_id, host}, peer_names)) return {};
  return {RefusalCode::certificate,
          "presented a certificate for " + (list.empty() ? "(no names)" : list) +
              ", which is not valid for " + node_id + " at " + host +
              ": reissue it with the node's name, or allow it in security.tls.peer_names" +
              grey::credentials::wildcard_advice(names, peer_names)};
}

}  // namespace greyd
