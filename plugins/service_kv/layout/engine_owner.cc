#include "layout/engine_owner.h"

#include <string>
#include <string_view>
#include <vector>

#include "grey/files.h"
#include "layout/genesis_record.h"

namespace grey::kv {
namespace {

constexpr char kOwnerPrefix[] = "OWNER-";

struct OwnerMarkers final : FileVisitor {
  explicit OwnerMarkers(Host* host) {
    const char* engine = host->config()->text("storage.engine");
    if (!engine) return;
    Identity identity{};
    identity.struct_size = sizeof(identity);
    host->identity(&identity);
    directory = engine;
    own = directory + "/" + kOwnerPrefix + uuid_text(uuid_of(identity.instance_uuid));
    listed = host->files()->list(engine, this).ok();
  }

  void entry(const char* name, uint64_t /*size*/, bool /*is_directory*/) noexcept override {
    if (!std::string_view(name).starts_with(kOwnerPrefix)) return;
    const std::string path = directory + "/" + name;
    if (path == own) {
      has_own = true;
    } else {
      foreign.push_back(path);
    }
  }

  std::string directory;
  std::string own;
  std::vector<std::string> foreign;
  bool listed = false;
  bool has_own = false;
};

}  // namespace

bool has_foreign_engine(Host* host) {
  return !OwnerMarkers(host).foreign.empty();
}

void mark_engine_as_own(Host* host) {
  const OwnerMarkers markers(host);
  if (!markers.listed || (markers.has_own && markers.foreign.empty())) return;
  Files* files = host->files();
  for (const std::string& path : markers.foreign) (void)files->remove(path.c_str());
  File* file = nullptr;
  if (files->open(markers.own.c_str(), kFileCreate, &file).ok()) file->release();
  (void)files->sync_directory(markers.directory.c_str());
}

}  // namespace grey::kv
