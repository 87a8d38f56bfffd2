// Reads the buckets of a bbolt database, which is the format of etcd's snapshots.
#ifndef GREY_CLI_ETCD_BOLT_READER_H_
#define GREY_CLI_ETCD_BOLT_READER_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

namespace greyctl {

struct SeekableFile {
  // The range is within the size. It throws if it fails.
  std::function<void(uint64_t offset, size_t size, char* out)> read_into;
  uint64_t size = 0;

  std::string read(uint64_t offset, size_t bytes) const;
};

// Whether a file with these first bytes is a bbolt database.
bool is_bolt_head(std::string_view head);

// It trusts nothing in the file, and visits no page twice. Methods throw FileError.
class BoltReader {
 public:
  // A value, which can be read from the file later.
  struct Place {
    uint64_t offset = 0;
    uint64_t size = 0;
  };
  using Visitor = std::function<void(std::string_view key, const Place& value)>;

  // The file outlives it.
  explicit BoltReader(const SeekableFile& file);

  // Visits the entries of a top-level bucket in order, once. False if there is no such bucket.
  bool read_bucket(std::string_view name, const Visitor& visit);

 private:
  struct Bucket {
    std::string name;
    Place header;
  };
  struct Walk {
    const Visitor& visit;
    bool expects_buckets = false;
    std::string last_key = {};
  };

  void read_page(uint64_t id, uint32_t depth, Walk* walk);
  void read_node(const Place& node, uint32_t depth, Walk* walk);

  const SeekableFile& file_;
  uint64_t page_bytes_ = 0;
  std::vector<bool> is_visited_;  // by page
  std::vector<Bucket> buckets_;
};

}  // namespace greyctl

#endif  // GREY_CLI_ETCD_BOLT_READER_H_
