// Corrupts stored values under a running engine. A read may then fail, but it may not omit keys.
// Values are not compared, because an engine need not have checksums.
#include <algorithm>
#include <filesystem>
#include <fstream>
#include <random>
#include <set>

#include "checks.h"
#include "grey/glue/status.h"

namespace grey::testkit {
namespace {

constexpr uint32_t kCorruptedPartition = 7;
// Each value begins with this and its key, so that it can be found in the engine's files.
constexpr std::string_view kValueSignature = "\xa7\x1fgrey\xe3\x92";

struct StoredValue {
  std::filesystem::path file;
  uint64_t offset = 0;
  std::string key;
};

std::string numbered_key(uint32_t number) {
  return "k" + std::to_string(10'000 + number);
}

void import_values(const Job& job, uint32_t count) {
  Engine engine(job);
  engine.open(kCorruptedPartition);
  const auto require = [&](Status status) {
    if (!status.ok()) job.notes->wrong(job.notes->asked() + " returned " + describe(status));
  };
  StorageImport* begun = nullptr;
  require(engine.call_until_ready("begin_import", [&] {
    return engine.storage().begin_import(kCorruptedPartition, count, 1, view_of("label"), &begun);
  }));
  const auto import = Ref<StorageImport>::adopt(begun);
  std::mt19937_64 random(job.seed);
  std::string value(std::min<uint64_t>(128 << 10, engine.limits().longest_value), '\0');
  std::generate(value.begin(), value.end(), [&] { return static_cast<char>(random()); });
  for (uint32_t i = 0; i < count; ++i) {
    const std::string key = numbered_key(i);
    (std::string(kValueSignature) + key).copy(value.data(), value.size());
    const ScanItem item{view_of(key), view_of(value)};
    const auto add = [&](Told* done) {
      import->submit_add(engine.loop(), &item, 1, item.key, done);
    };
    require(engine.ask_until_ready<Told>("submit_add", add).status);
  }
  const auto commit = [&](Told* done) { import->submit_commit(engine.loop(), done); };
  require(engine.ask_until_ready<Told>("submit_commit", commit).status);
}

// The first, the middle and the last value of each file.
std::vector<StoredValue> find_stored_values(const Job& job) {
  std::vector<StoredValue> chosen;
  for (const auto& entry : std::filesystem::recursive_directory_iterator(job.folder)) {
    if (!entry.is_regular_file()) continue;
    std::string bytes(entry.file_size(), '\0');
    std::ifstream(entry.path()).read(bytes.data(), static_cast<std::streamsize>(bytes.size()));
    std::vector<size_t> found;
    for (size_t at = bytes.find(kValueSignature); at != std::string::npos;
         at = bytes.find(kValueSignature, at + 1)) {
      found.push_back(at);
    }
    if (found.empty()) continue;
    for (const size_t at : std::set{found.front(), found[found.size() / 2], found.back()}) {
      chosen.push_back(
          {entry.path(), at, bytes.substr(at + kValueSignature.size(), numbered_key(0).size())});
    }
  }
  return chosen;
}

void flip_stored_bit(std::fstream& file, uint64_t offset) {
  const int byte = file.seekg(static_cast<std::streamoff>(offset)).get();
  file.seekp(static_cast<std::streamoff>(offset)).put(static_cast<char>(byte ^ 1)).flush();
}

class CorruptReads {
 public:
  CorruptReads(Engine* engine, const StoredValue& place, uint32_t count)
      : engine_(engine),
        count_(count),
        context_("with byte " + std::to_string(place.offset) + " of " +
                 place.file.filename().string() + " corrupt, ") {}

  // `source` is the engine or a view.
  template <typename Source>
  void scan(Source& source, const std::string& what, bool reverse) {
    ScanRequest request{
        sizeof(ScanRequest), kCorruptedPartition, {}, {}, 100, reverse, 1 << 20, 0, 32};
    std::string bound;
    uint64_t seen = 0;
    for (bool more = true; more && seen <= count_;) {
      const Page& page = engine_->ask_until_ready<Page>(context_ + what, [&](Page* done) {
        source.submit_scan(engine_->loop(), &request, done);
      });
      if (has_failed(what, page.status)) return;
      if (page.items.empty()) break;
      seen += page.items.size();
      bound = page.items.back().first + std::string(reverse ? 0 : 1, '\0');
      (reverse ? request.end : request.start) = view_of(bound);
      more = page.more;
    }
    if (seen == count_) return;
    engine_->notes().wrong(context_ + what + " returned " + std::to_string(seen) + " of " +
                           std::to_string(count_) +
                           " keys and no error. Return `corruption` instead: a short scan spreads "
                           "the loss to backups and replicas");
  }

  void get(const std::string& key) {
    // What follows a signature need not be a key if the engine splits or compresses values.
    uint32_t number = 0;
    while (number + 1 < count_ && numbered_key(number) != key) ++number;
    const std::string wanted = numbered_key(number);
    const std::string what = "a read of " + quote(wanted);
    const auto read = [&](Value* done) {
      engine_->storage().submit_get(engine_->loop(), kCorruptedPartition, view_of(wanted), done);
    };
    has_failed(what, engine_->ask_until_ready<Value>(context_ + what, read).status);
  }

  bool has_failed(const std::string& what, Status status) {
    if (status.ok()) return false;
    if (status.code == StatusCode::corruption || status.code == StatusCode::io_error) return true;
    engine_->notes().wrong(context_ + what + " returned " + describe(status) +
                           " instead of `corruption`");
  }

 private:
  Engine* engine_;
  uint32_t count_;
  std::string context_;
};

void read_with_corruption(const Job& job, const StoredValue& place, uint32_t count) {
  // Opened once, so that undoing the change cannot hit a file that the engine has replaced.
  std::fstream file(place.file);
  {
    Engine engine(job);  // with empty caches
    engine.open(kCorruptedPartition);
    flip_stored_bit(file, place.offset);
    CorruptReads reads(&engine, place, count);
    StorageView* opened = nullptr;
    const Status status = engine.call_until_ready(
        "open_view", [&] { return engine.storage().open_view(kCorruptedPartition, &opened); });
    if (!reads.has_failed("open_view", status)) {
      const auto view = Ref<StorageView>::adopt(opened);
      reads.scan(*view, "a scan of a view", false);
    }
    reads.scan(engine.storage(), "a scan", false);
    reads.scan(engine.storage(), "a reverse scan", true);
    reads.get(place.key);
  }
  flip_stored_bit(file, place.offset);
}

}  // namespace

void check_corruption(const Job& job) {
  if (!job.keeps) job.notes->skip("the engine stores nothing on disk");
  // 66 MiB span several files in a typical engine, and errors tend to get lost between files.
  for (const uint32_t count : {8U, 528U}) {
    Job sized = job;
    sized.folder += "/" + std::to_string(count);
    std::filesystem::create_directory(sized.folder);
    import_values(sized, count);
    const std::vector<StoredValue> places = find_stored_values(sized);
    if (places.empty()) job.notes->skip("the values cannot be located in the engine's files");
    for (size_t i = 0; i < places.size(); ++i) {
      job.notes->progress(i, places.size());
      read_with_corruption(sized, places[i], count);
    }
  }
}

}  // namespace grey::testkit
