#include "backup/cluster_identity.h"

#include "backup/wording.h"
#include "failure.h"
#include "json_view.h"
#include "repository/digest.h"

namespace greyctl::backups {

std::string cluster_id_of(Api& api) {
  std::string id = field(parse_document(api.get("/v1/cluster/status")), "cluster_id");
  std::erase(id, '-');
  if (!is_hex(id, 32)) throw Failure(kFailed, "the node has not joined a cluster yet");
  return id;
}

std::string other_cluster_warning(Api& api, const std::string& backup_cluster) {
  if (backup_cluster.empty()) return "";
  const std::string origin = "the backup is of the cluster " + cluster_text(backup_cluster);
  try {
    std::string own;
    api.retry([&] { own = cluster_id_of(api); });
    if (own == backup_cluster) return "";
    return origin + ", but the endpoint belongs to the cluster " + cluster_text(own);
  } catch (const Failure& failure) {
    return origin + "; cannot check that this is the endpoint's: " + failure.what();
  }
}

}  // namespace greyctl::backups
