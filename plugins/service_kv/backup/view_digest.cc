#include "backup/view_digest.h"

#include "grey/glue/bytes.h"
#include "grey/glue/crc32c.h"
#include "runtime/engine_pages.h"

namespace grey::kv {
namespace {

constexpr uint64_t kPageBytes = 1 << 20;
constexpr uint64_t kPageNs = 1'000'000'000 / 64;

void add_to_digest(ByteView bytes, ViewDigest* digest) {
  const auto size = static_cast<uint32_t>(bytes.size);
  digest->checksum =
      crc32c({reinterpret_cast<const uint8_t*>(&size), sizeof(size)}, digest->checksum);
  digest->checksum = crc32c(bytes, digest->checksum);
  digest->bytes += bytes.size;
}

}  // namespace

Async<Status> digest_view(Scope* scope, StorageView* view, ViewDigest* digest) {
  EnginePages pages(scope, view, "", "");
  pages.max_bytes = kPageBytes;
  uint64_t began_ns = scope->now_ns();
  while (co_await pages.next()) {
    for (const ScanItem& item : pages.items()) {
      add_to_digest(item.key, digest);
      add_to_digest(item.value, digest);
      ++digest->items;
    }
    if (pages.more()) co_await scope->sleep_until(began_ns + kPageNs);
    began_ns = scope->now_ns();
  }
  co_return pages.status();
}

}  // namespace grey::kv
