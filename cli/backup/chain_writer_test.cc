#include "backup/chain_writer.h"

#include <gtest/gtest.h>

#include "backup/chain_check.h"
#include "backup/restore_points.h"
#include "backup/stream_upload.h"
#include "repository/memory_store.h"

namespace greyctl::backups {
namespace {

const std::string kChainCluster(32, 'e');

// A cluster whose changes are letters. Like the real one, it forgets what is acknowledged.
class JournalSource final : public BackupSource {
 public:
  void read_full(bool, StreamSink& sink) override { send(sink, "base"); }

  void start_chain(StreamSink& sink) override {
    points_.clear();
    send(sink, "");
  }

  Advance advance(const std::string& after, StreamSink& sink) override {
    if (!points_.contains(after)) return {.kind = Advance::Kind::ended, .end_reason = "unknown"};
    const size_t position = points_[after];
    points_ = {{after, position}};
    if (position == changes.size()) {
      return {.kind = Advance::Kind::unchanged, .unchanged_at_ms = time_ms += 10'000};
    }
    send(sink, changes.substr(position));
    return {};
  }

  void overflow() { points_.clear(); }

  std::string changes;
  uint64_t time_ms = 1000;

 private:
  void send(StreamSink& sink, const std::string& stream) {
    const std::string point = hex_of(random_bytes(16));
    points_[point] = changes.size();
    sink.begin({kChainCluster, point, ++time_ms});
    sink.write(stream);
    sink.end(stream.size());
  }

  std::map<std::string, size_t> points_;
};

class ChainWriterTest : public testing::Test {
 protected:
  ChainWriterTest() {
    writer_.start();
    anchor_ = writer_.tip().value();
    store_base();
  }

  void store_base() {
    StreamUpload upload(repository_, 0);
    source_.read_full(true, upload);
    upload.commit_full(anchor_);
  }

  ChainWriter make_writer() { return {repository_, source_, kChainCluster, 10'000}; }

  RestorePoint newest_point(uint64_t at_ms = kLatest) {
    History history = list_history(*store_, kChainCluster);
    list_all_chains(*store_, history);
    return last_point(history, at_ms).value();
  }

  std::string stored_changes() {
    std::string changes;
    for (const Record& record : newest_point().increments) {
      const ChainRecord entry{kChainCluster, anchor_.chain, record};
      changes += repository_.manifest(object_name(entry)).tail;
    }
    return changes;
  }

  static void fail(const std::string&) { throw Failure(kFailed, "the store fails"); }
  static void succeed(const std::string&) {}

  std::shared_ptr<MemoryStore> store_ = std::make_shared<MemoryStore>();
  Repository repository_{store_, Envelope(), Repository::IfAbsent::create};
  JournalSource source_;
  ChainWriter writer_ = make_writer();
  Anchor anchor_;
};

TEST_F(ChainWriterTest, AcknowledgesOnlyWhatIsStored) {
  for (auto* hook : {&store_->before_change, &store_->after_put}) {
    source_.changes += "a";
    *hook = fail;
    EXPECT_THROW(writer_.advance(), Failure);
    *hook = succeed;
    source_.changes += "b";
    EXPECT_EQ(writer_.advance().kind, Advance::Kind::increment);
  }
  EXPECT_EQ(stored_changes(), "abab");
}

TEST_F(ChainWriterTest, APointIsOneObjectAndNoListing) {
  const size_t objects = store_->objects.size();
  const int listings = store_->listings;
  for (int i = 0; i < 20; ++i) {
    source_.changes += "x";
    writer_.advance();
  }
  EXPECT_EQ(store_->objects.size(), objects + 20);
  EXPECT_EQ(store_->listings, listings);
}

TEST_F(ChainWriterTest, AnIdleClusterCostsOneNoteAMinute) {
  const size_t objects = store_->objects.size();
  int puts = 0;
  store_->after_put = [&puts](const std::string&) { ++puts; };
  for (int i = 0; i < 60; ++i) EXPECT_EQ(writer_.advance().kind, Advance::Kind::unchanged);
  EXPECT_EQ(puts, 10);
  EXPECT_EQ(store_->objects.size(), objects + 1);
  EXPECT_EQ(newest_point().unchanged_until_ms, source_.time_ms);
}

TEST_F(ChainWriterTest, NotesTheEndOfAnIdlePeriod) {
  writer_.advance();
  const uint64_t idle_until_ms = source_.time_ms;
  source_.changes += "a";
  writer_.advance();
  const RestorePoint point = newest_point(idle_until_ms);
  EXPECT_EQ(point.unchanged_until_ms, idle_until_ms);
  EXPECT_TRUE(point.has_next);
}

TEST_F(ChainWriterTest, TimesRiseAlthoughANodesClockIsBehind) {
  const uint64_t base_ms = source_.time_ms;
  writer_.raise_floor(base_ms);
  for (const char* change : {"a", "b"}) {
    source_.time_ms -= 100;
    source_.changes += change;
    writer_.advance();
  }
  EXPECT_EQ(newest_point(base_ms + 1).increments.size(), 1U);
  EXPECT_EQ(newest_point().time_ms, base_ms + 2);
}

TEST_F(ChainWriterTest, ContinuesAfterAnotherAgentWentAhead) {
  ChainWriter other = make_writer();
  other.resume(anchor_);
  for (const char* change : {"a", "b"}) {
    source_.changes += change;
    other.advance();
  }
  source_.changes += "c";
  EXPECT_EQ(writer_.advance().kind, Advance::Kind::increment);
  EXPECT_EQ(stored_changes(), "abc");
}

TEST_F(ChainWriterTest, NeverContinuesBehindAMissingIncrement) {
  for (const char* change : {"a", "b", "c"}) {
    source_.changes += change;
    writer_.advance();
  }
  store_->remove(
      object_name(ChainRecord{kChainCluster, anchor_.chain, newest_point().increments.at(1)}));
  writer_.resume(anchor_);
  EXPECT_TRUE(writer_.advance().end_reason.ends_with("is missing"));
}

TEST_F(ChainWriterTest, ChecksFindEveryDamagedObjectInRotation) {
  for (size_t i = 0; i < kIncrementsPerCheck + 5; ++i) {
    source_.changes += "x";
    writer_.advance();
  }
  const RestorePoint point = newest_point();
  const auto increment = [&](size_t i) {
    return object_name(ChainRecord{kChainCluster, anchor_.chain, point.increments.at(i)});
  };
  const auto two_checks = [&](ChainCheck& check) {
    const std::string first = check.find_damage(point.full, writer_.tip().value());
    return first.empty() ? check.find_damage(point.full, writer_.tip().value()) : first;
  };
  for (const std::string& name :
       {object_name(point.full), object_name(Piece{kChainCluster, point.full.stamp, 0}),
        increment(0), increment(kIncrementsPerCheck + 4)}) {
    ChainCheck check(repository_);
    EXPECT_EQ(two_checks(check), "");
    const std::string intact = store_->objects.at(name);
    store_->objects[name].back() ^= 1;
    EXPECT_NE(two_checks(check).find(name + " is corrupt"), std::string::npos) << name;
    store_->remove(name);
    EXPECT_TRUE(two_checks(check).ends_with("is missing")) << name;
    store_->objects[name] = intact;
  }
  store_->objects[increment(kIncrementsPerCheck)].back() ^= 1;
  EXPECT_EQ(ChainCheck(repository_).find_damage(point.full, writer_.tip().value()), "");
}

TEST_F(ChainWriterTest, ChecksOfAnIdleChainLimitTheirDownloads) {
  const Full base = newest_point().full;
  const std::string piece = object_name(Piece{kChainCluster, base.stamp, 0});
  repository_.put(piece, std::string(kPieceBytes, 'x'));
  ChainCheck check(repository_);
  const auto two_checks = [&] {
    const std::string first = check.find_damage(base, writer_.tip().value());
    return first + check.find_damage(base, writer_.tip().value());
  };
  EXPECT_EQ(two_checks(), "");
  store_->objects[piece].back() ^= 1;
  EXPECT_EQ(two_checks(), "");
  source_.changes += "x";
  writer_.advance();
  EXPECT_NE(two_checks(), "");
}

TEST_F(ChainWriterTest, RecordsTheEndOfAChain) {
  source_.overflow();
  EXPECT_EQ(writer_.advance().kind, Advance::Kind::ended);
  EXPECT_FALSE(writer_.tip());
  EXPECT_TRUE(newest_point().ends_chain);
  writer_.resume(anchor_);
  EXPECT_FALSE(writer_.tip());
}

TEST_F(ChainWriterTest, AFullBackupThatReadsBackWrongIsNotKept) {
  const size_t objects = store_->objects.size();
  for (const char* corrupted : {"data/", "full/"}) {
    store_->after_put = [&](const std::string& name) {
      if (name.starts_with(corrupted)) store_->objects[name].back() ^= 1;
    };
    EXPECT_THROW(store_base(), CorruptObject);
    EXPECT_EQ(list_history(*store_, kChainCluster).fulls.size(), 1U);
  }
  EXPECT_EQ(store_->objects.size(), objects + 1);  // Pruning deletes the second one's piece.
}

}  // namespace
}  // namespace greyctl::backups
