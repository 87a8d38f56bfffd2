// Fuzzes the reader of LMDB pages. The input is a list of changes to a small valid file, three
// bytes each: an offset and a value. A scan must stay within the file, and it must end.
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>

#include "grey/testkit/fake_host.h"
#include "lmdb_file.h"
#include "lmdb_tree.h"

namespace grey::lmdb {
namespace {

constexpr int kFuzzedKeys = 20;

std::string valid_image() {
  testkit::FakeHost host;
  LmdbFile file;
  const auto fill = [](WriteTxn& txn) {
    int code = 0;
    for (int i = 0; i < kFuzzedKeys && code == 0; ++i) {
      const std::string key = std::to_string(i) + std::string(i % 5 == 0 ? 600 : 1, 'k');
      code = tree_put(txn, 1, key, view_of(std::string(i == 1 ? 5000 : 200, 'v')));
    }
    return code;
  };
  const std::string directory = host.fake_files().folder() + "/lmdb";
  if (!file.open(directory, &host, {0, 1 << 20, false}, nullptr).ok() || !file.write(fill).ok())
    std::abort();
  std::ifstream stored(file.path());
  return {std::istreambuf_iterator<char>(stored), {}};
}

void scan_image(const std::string& image, bool forward) {
  const auto state = FileState::load(view_of(image));
  if (!state) return;
  PageCursor entries(*state, 1);
  TreeCursor keys(entries, 1);
  int code = forward ? keys.seek("") : keys.seek_before("");
  for (int seen = 0; code == 0 && keys.valid(); ++seen) {
    if (seen == kFuzzedKeys) std::abort();
    ByteView value{nullptr, 0};
    keys.value(UINT64_MAX, &value);
    entries.check_siblings();
    code = forward ? keys.next() : keys.previous();
  }
}

}  // namespace
}  // namespace grey::lmdb

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  static const std::string valid = grey::lmdb::valid_image();
  std::string image = valid;
  for (size_t i = 0; i + 3 <= size; i += 3) {
    char& byte = image[(size_t{data[i]} << 8 | data[i + 1]) % image.size()];
    byte = static_cast<char>(byte ^ data[i + 2]);
  }
  grey::lmdb::scan_image(image, true);
  grey::lmdb::scan_image(image, false);
  return 0;
}
