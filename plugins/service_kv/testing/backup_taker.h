// A client that takes a backup from a test node and reads it.
#ifndef GREY_SERVICE_KV_BACKUP_TAKER_H_
#define GREY_SERVICE_KV_BACKUP_TAKER_H_

#include <map>
#include <string>

#include "grey/backup/part.h"
#include "grey/backup/reader.h"
#include "testing/service_fixture.h"

namespace grey::kv {

struct Taker final : KvBackupSink, backup::ReaderHandler {
  Taker(Server* from, uint32_t loop = 0) {
    const auto backups = query_interface<KvBackups>(from->plugin.get());
    backup = Ref<KvBackup>::adopt(backups->open(from->loop(loop), this));
    backup->next();
  }
  void piece(const BufferRef* bytes) noexcept override {
    ++pieces;
    EXPECT_TRUE(reader.feed(view_of(*bytes))) << reader.error();
    if (!paused) backup->next();
  }
  void ended(KvCode with, const char* why) noexcept override {
    EXPECT_FALSE(over);
    over = true;
    code = with;
    message = why;
    EXPECT_EQ(code == KvCode::ok, reader.finish()) << reader.error();
  }
  bool heading(const backup::Heading& found) override {
    head = found;
    return true;
  }
  bool part(ByteView packed) override {
    backup::Part part;
    EXPECT_TRUE(backup::unpack_part(packed, &part));
    for (const backup::Item& item : part.items) {
      EXPECT_LE(item.revision, head.highest_index);
      EXPECT_TRUE(items.emplace(string_of(item.key), string_of(item.value)).second);
      if (item.ttl_ms != 0) left_ms[string_of(item.key)] = item.ttl_ms;
    }
    return true;
  }
  bool end_of_shard(uint32_t, const backup::Totals&) override { return true; }
  bool end(const backup::Totals& found) override {
    EXPECT_EQ(found.items, items.size());
    return true;
  }

  backup::Reader reader{this};
  Ref<KvBackup> backup;
  backup::Heading head;
  std::map<std::string, std::string> items;
  std::map<std::string, uint64_t> left_ms;  // of those that expire
  int pieces = 0;
  bool paused = false;
  bool over = false;
  KvCode code = KvCode::internal;
  std::string message;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_BACKUP_TAKER_H_
