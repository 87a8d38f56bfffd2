// Reads a backup as its bytes come, and checks all of it.
#ifndef GREY_BACKUP_READER_H_
#define GREY_BACKUP_READER_H_

#include <cstdint>
#include <map>
#include <string>

#include "grey/backup/format.h"

namespace grey::backup {

// Told in the order of the file. False ends the reading.
class ReaderHandler {
 public:
  virtual bool heading(const Heading& heading) = 0;
  virtual bool part(ByteView packed) = 0;  // see unpack_part; borrowed until the call returns
  virtual bool end_of_shard(uint32_t shard, const Totals& totals) = 0;
  virtual bool end(const Totals& totals) = 0;  // it is complete and in order

 protected:
  ~ReaderHandler() = default;
};

// Files with a link (format.h) have other items, so a handler gets them only if it asks.
enum class Accept : uint8_t { backups, links };

class Reader {
 public:
  explicit Reader(ReaderHandler* handler);
  // `links` accepts ordinary backups too.
  Reader(ReaderHandler* handler, Accept accept);

  // Takes the next bytes. False, now and for good: it is damaged, or no backup, or the handler has
  // ended it.
  bool feed(ByteView bytes);
  // The file has ended. False when something is missing.
  bool finish();

  // What is wrong and where, as the rest of a sentence about the file; "" when nothing is, or when
  // the handler has ended it.
  const std::string& error() const { return error_; }
  // During a call of the handler: where the bytes that it was given begin in the file.
  uint64_t position() const { return position_; }

 private:
  enum class Stage { preamble, head, body };
  struct Shard {
    Totals totals;
    bool ended = false;
  };

  bool advance();  // what was wanted is there
  bool read_preamble();
  bool read_head();
  bool read_body();
  bool read_heading(ByteView body);
  bool read_part(ByteView body);
  bool read_end_of_shard(ByteView body);
  bool read_end(ByteView body);
  void want(Stage stage, uint64_t bytes);
  bool fail(std::string error);
  bool damaged(const char* what);

  ReaderHandler* handler_;
  Accept accept_;
  Stage stage_ = Stage::preamble;
  std::string held_;       // of what is being read
  uint64_t wanted_;        // bytes of it
  uint64_t position_ = 0;  // where it begins in the file
  uint32_t checksum_ = 0;  // of the file up to the last block
  uint8_t type_ = 0;       // of the block
  uint32_t expected_ = 0;  // its checksum
  bool begun_ = false;     // the heading was there
  uint32_t version_ = 0;
  bool ended_ = false;
  bool failed_ = false;
  std::string error_;
  std::map<uint32_t, Shard> shards_;
  Totals totals_;
};

}  // namespace grey::backup

#endif  // GREY_BACKUP_READER_H_
