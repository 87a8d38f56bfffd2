// greyctl's reader of etcd snapshots. The input is read as a file, and also describes a keyspace:
// the etcd plugin's snapshot of that must be read back unchanged, and is then corrupted.
#include <cstdlib>
#include <cstring>
#include <map>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "etcd/etcd_snapshot.h"
#include "grey/glue/wire.h"
#include "import/record.h"
#include "snapshot/snapshot_file.h"

namespace {

constexpr int64_t kRevision = 200;
constexpr size_t kChecksumBytes = 32;

// Of each key: the value, the mod revision and the lease.
using Keys = std::map<std::string, std::tuple<std::string, int64_t, int64_t>>;

void require(bool condition) {
  if (!condition) std::abort();
}

std::optional<greyctl::KeyspaceSummary> read(const std::string& bytes, Keys* keys) {
  const auto read_into = [&bytes](uint64_t offset, size_t size, char* out) {
    require(offset <= bytes.size() && size <= bytes.size() - offset);
    std::memcpy(out, bytes.data() + offset, size);
  };
  const auto add = [keys](const greyctl::KeyspaceItem& item) {
    require(
        keys->try_emplace(std::string(item.key), item.value, item.mod_revision, item.lease).second);
  };
  try {
    return greyctl::read_etcd_snapshot({read_into, bytes.size()}, nullptr, add, [](double) {});
  } catch (const greyctl::FileError&) {
    return std::nullopt;
  }
}

Keys keys_of(grey::WireReader* input) {
  Keys keys;
  for (int left = input->number<uint8_t>() % 12; left > 0; --left) {
    auto& [value, revision, lease] = keys['k' + grey::string_of(input->raw(2))];
    revision = kRevision - input->number<uint8_t>() % 3;
    lease = input->number<uint8_t>() % 3 - 1;
    value.resize(input->number<uint8_t>() < 16 ? 40'000 : input->number<uint8_t>(), 'v');
  }
  return keys;
}

// The lease -1 is listed, and the lease 1 has ended.
std::string snapshot_of(const Keys& keys) {
  grey::KvKeyspaceStatus status{kRevision, 0, 1, keys.size(), 0, 0};
  for (const auto& [key, item] : keys) status.bytes += key.size() + std::get<0>(item).size();
  const grey::KvVersionedItem lease{{}, {}, 0, 0, 60'000, -1};
  grey::etcd::SnapshotFile file(status, {&lease, 1});
  for (const auto& [key, item] : keys) {
    const auto& [value, revision, id] = item;
    require(file.add({grey::view_of(key), grey::view_of(value), 1, revision, 1, id}) ==
            grey::etcd::SnapshotFile::Added::ok);
  }
  while (file.write_rest()) {
  }
  const std::string database = file.take();
  require(file.remaining_bytes() == 0);
  return database + file.checksum();
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  constexpr uint64_t kPageBytes = grey::etcd::kBoltPageBytes;
  Keys found;
  read({reinterpret_cast<const char*>(data), size}, &found);

  grey::WireReader input({data, size});
  const Keys keys = keys_of(&input);
  std::string file = snapshot_of(keys);
  found.clear();
  const std::optional<greyctl::KeyspaceSummary> summary = read(file, &found);
  require(summary && found == keys && summary->revision == kRevision && summary->warnings.empty());

  // The structure is at the start of the pages, of which the first few and the last are used.
  file.resize(file.size() - kChecksumBytes);
  const uint64_t pages = file.size() / kPageBytes;
  for (int left = 1 + input.number<uint8_t>() % 8; left > 0; --left) {
    const uint64_t page = (pages - 1 + input.number<uint8_t>() % 32) % pages;
    const uint64_t offset = page * kPageBytes + input.number<uint16_t>() % 640;
    file[offset] = static_cast<char>(input.number<uint8_t>());
  }
  found.clear();
  read(file, &found);
  return 0;
}
