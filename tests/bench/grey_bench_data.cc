// Writes a data set with the keys of `grey_bench --ascending` and incompressible 64-byte values.
//
//   grey_bench_data backup KEYS              a backup of format 1, with 32 shards
//   grey_bench_data jsonl KEYS COUNT SEED    COUNT random keys of those, for greyctl kv import
#include <algorithm>
#include <chrono>
#include <cstdint>
#include <cstdlib>
#include <iostream>
#include <random>
#include <string>
#include <vector>

#include "grey/backup/part.h"
#include "grey/backup/slots.h"
#include "grey/backup/writer.h"
#include "grey/glue/bytes.h"

namespace {

namespace backup = grey::backup;

constexpr uint32_t kShards = 32;
constexpr uint32_t kInterleavedShards = 8;  // as in a real backup
constexpr size_t kItemsPerPart = 4096;
constexpr size_t kValueBytes = 64;

std::string key_of(uint64_t number) {
  std::string key = "bench/k0000000000000";
  for (auto digit = key.rbegin(); number != 0; ++digit, number /= 10) {
    *digit = static_cast<char>('0' + number % 10);
  }
  return key;
}

std::string random_value(std::mt19937_64* random) {
  constexpr std::string_view kLetters =
      "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
  std::string value(kValueBytes, '\0');
  uint64_t bits = 0;
  for (size_t i = 0; i < value.size(); ++i, bits >>= 8) {
    if (i % sizeof(bits) == 0) bits = (*random)();
    value[i] = kLetters[bits % kLetters.size()];
  }
  return value;
}

class BackupMaker {
 public:
  explicit BackupMaker(uint32_t keys) : keys_(keys), random_(keys) {
    for (uint32_t number = 0; number < keys; ++number) {
      const uint32_t slot = backup::key_slot(grey::view_of(key_of(number)));
      shards_[slot * kShards / backup::kSlotCount].push_back(number);
    }
  }

  void write() {
    std::cout << writer_.begin(heading());
    for (uint32_t first = 0; first < kShards; first += kInterleavedShards) {
      for (size_t at = 0; at < keys_; at += kItemsPerPart) {
        for (uint32_t shard = first; shard < first + kInterleavedShards; ++shard) {
          write_part(shard, at);
        }
      }
    }
    std::cout << writer_.end(totals_of(keys_));
  }

 private:
  static backup::Totals totals_of(uint64_t items) {
    return {items, items * (key_of(0).size() + kValueBytes)};
  }

  backup::Heading heading() const {
    using std::chrono::milliseconds;
    const auto now = std::chrono::system_clock::now().time_since_epoch();
    backup::Heading heading;
    heading.id.fill('b');
    heading.cluster_id.fill('c');
    heading.taken_ms = static_cast<uint64_t>(duration_cast<milliseconds>(now).count());
    heading.version = "0.4.0";
    heading.shards = kShards;
    heading.replication_factor = 3;
    heading.write_quorum = heading.read_quorum = 2;
    heading.highest_index = keys_;
    return heading;
  }

  void write_part(uint32_t shard, size_t from) {
    const std::vector<uint32_t>& numbers = shards_[shard];
    if (from > numbers.size()) return;
    const size_t end = std::min(from + kItemsPerPart, numbers.size());
    backup::PartBuilder part;
    for (size_t i = from; i < end; ++i) {
      const std::string key = key_of(numbers[i]);
      const std::string value = random_value(&random_);
      part.add({grey::view_of(key), grey::view_of(value), i + 1});
    }
    if (part.items() != 0) {
      const std::string packed = part.pack(shard).value_or("");
      std::cout << writer_.part(grey::view_of(packed)) << packed;
    }
    if (part.items() < kItemsPerPart) std::cout << writer_.end_of_shard(shard, totals_of(end));
  }

  const uint32_t keys_;
  std::vector<std::vector<uint32_t>> shards_{kShards};
  std::mt19937_64 random_;
  backup::Writer writer_;
};

void write_json_lines(uint64_t keys, uint64_t count, uint64_t seed) {
  std::mt19937_64 random(seed);
  for (; count > 0; --count) {
    const std::string key = key_of(random() % keys);
    std::cout << R"({"key":")" << key << R"(","value":")" << random_value(&random) << "\"}\n";
  }
}

}  // namespace

int main(int argc, char** argv) {
  const std::vector<std::string> words(argv + 1, argv + argc);
  const auto number = [&](size_t at) { return std::strtoull(words[at].c_str(), nullptr, 10); };
  const bool has_keys = words.size() >= 2 && number(1) >= 1 && number(1) <= UINT32_MAX;
  std::ios::sync_with_stdio(false);
  if (has_keys && words[0] == "backup" && words.size() == 2) {
    BackupMaker(static_cast<uint32_t>(number(1))).write();
  } else if (has_keys && words[0] == "jsonl" && words.size() == 4) {
    write_json_lines(number(1), number(2), number(3));
  } else {
    std::cerr << "usage: grey_bench_data backup KEYS | jsonl KEYS COUNT SEED\n";
    return 2;
  }
  return std::cout.flush() ? 0 : 1;
}
