#include "layout/growth_marker.h"

#include <string_view>
#include <vector>

#include "layout/small_file.h"

namespace grey::kv {
namespace {

constexpr char kGrownPath[] = "service_kv/grown";

}  // namespace

void note_growth(Files* files) {
  constexpr std::string_view kText = "This cluster started with one node and later grew.\n";
  // Where it fails, the logs still name the others, and the next start tries again.
  (void)save_small_file(files, kGrownPath, {kText.begin(), kText.end()});
}

bool has_grown(Files* files) {
  std::vector<uint8_t> bytes;
  return load_small_file(files, kGrownPath, &bytes).ok();
}

}  // namespace grey::kv
