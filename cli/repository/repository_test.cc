#include "repository/repository.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "repository/key_file.h"
#include "repository/memory_store.h"
#include "repository/upload.h"
#include "repository/utc_time.h"

namespace greyctl::backups {
namespace {

using testing::HasSubstr;
using testing::ThrowsMessage;

const std::string kSomeCluster(32, 'a');
const std::string kSecret(32, 'k');

TEST(UtcTime, ParsesZonesAndFractions) {
  EXPECT_EQ(parse_rfc3339("2026-03-01T14:05:09Z"), 1'772'373'909'000U);
  EXPECT_EQ(parse_rfc3339("2026-03-01 15:35:09.25+01:30"), 1'772'373'909'250U);
  EXPECT_EQ(parse_rfc3339("2026-03-01t09:05:09.250999999-05:00"), 1'772'373'909'250U);
  EXPECT_EQ(parse_rfc3339("2026-03-01T14:05Z"), 1'772'373'900'000U);
  EXPECT_EQ(parse_rfc3339("2026-03-01 14:05:09 UTC"), 1'772'373'909'000U);
  EXPECT_EQ(parse_rfc3339("2026-03-01T15:35:09+0130"), 1'772'373'909'000U);
  EXPECT_EQ(utc_text(1'772'373'909'007), "2026-03-01T14:05:09.007Z");
  for (const char* bad :
       {"", "2026-03-01", "2026-03-01T14:05:09", "2026-02-30T14:05:09Z", "2026-03-01T24:00:00Z",
        "2026-03-01T14:05:09.Z", "2026-03-01T14:05.5Z", "2026-03-01 14:05 CET",
        "2026-03-01T14:05+0060", "1969-12-31T23:59:59Z"}) {
    EXPECT_EQ(parse_rfc3339(bad), std::nullopt) << bad;
  }
}

TEST(ObjectNames, AcceptOnlyWhatGreyWrites) {
  const Full base{kSomeCluster, {1'772'373'909'007, 0xab}, Anchor{1, 20, 3}};
  const std::string name = object_name(base);
  EXPECT_EQ(name, "full/" + kSomeCluster +
                      "/20260301T140509007Z-00000000000000ab-0000000000000001-000000000020-"
                      "0000000000000003");
  EXPECT_EQ(parse_full_name(name).value().anchor.value().sequence, 20U);
  for (const std::string& foreign : {name + ".bak", name + "/", "x" + name, name.substr(0, 60),
                                     "full/" + kSomeCluster + "/notes.txt", std::string("full/")}) {
    EXPECT_FALSE(parse_full_name(foreign)) << foreign;
  }
  const Record note{7, Record::Kind::ended, base.stamp, 9};
  EXPECT_EQ(parse_record_name(object_name(ChainRecord{kSomeCluster, 1, note})).value().record,
            note);
  EXPECT_FALSE(parse_piece_name(object_name(Piece{kSomeCluster, base.stamp, 1}) + "~"));
}

TEST(Envelope, DetectsEveryFlippedBitTruncationAndRename) {
  for (const Envelope& envelope : {Envelope(), Envelope(kSecret)}) {
    const std::string object = envelope.wrap("name", "payload");
    EXPECT_EQ(envelope.unwrap("name", object), "payload");
    EXPECT_EQ(envelope.unwrap("name", envelope.wrap("name", "")), "");
    EXPECT_THROW(envelope.unwrap("other", object), CorruptObject);
    for (size_t bit = 0; bit < object.size() * 8; ++bit) {
      std::string changed = object;
      changed[bit / 8] = static_cast<char>(changed[bit / 8] ^ (1 << bit % 8));
      EXPECT_THROW(envelope.unwrap("name", changed), CorruptObject) << bit;
      EXPECT_THROW(envelope.unwrap("name", object.substr(0, bit / 8)), CorruptObject) << bit;
    }
  }
}

TEST(Envelope, NeverMixesKeysOrForms) {
  const Envelope envelope(kSecret);
  const std::string object = envelope.wrap("name", "payload");
  EXPECT_EQ(object.find("payload"), std::string::npos);
  EXPECT_NE(object.substr(40), envelope.wrap("name", "payload").substr(40));
  EXPECT_THROW(Envelope(kSecret + "x").unwrap("name", object), CorruptObject);
  EXPECT_THROW(Envelope().unwrap("name", object), CorruptObject);
  EXPECT_THROW(envelope.unwrap("name", Envelope().wrap("name", "payload")), CorruptObject);
}

TEST(KeyFile, TrimsTextButNotBinaryKeys) {
  EXPECT_EQ(secrets_in_key_file("\xEF\xBB\xBF \"" + kSecret + "\"\xC2\xA0\r\n").at(0), kSecret);
  EXPECT_EQ(secrets_in_key_file(kSecret + " \r\nb\r\n").at(0), kSecret + "\nb");
  for (const std::string& binary : {" \x80" + kSecret + " ", "\xFF\xFE" + kSecret}) {
    EXPECT_THAT(secrets_in_key_file(binary), testing::ElementsAre(binary));
  }
}

class RepositoryTest : public testing::Test {
 protected:
  Repository open(const std::string& secret) {
    return {store_, Envelope(secret), Repository::IfAbsent::create};
  }

  static Full store_stream(const Repository& repository, const std::string& stream) {
    Upload upload(repository, kSomeCluster, 1000);
    upload.write(stream);
    Manifest manifest;
    manifest.point = kSomeCluster;
    upload.finish(manifest, true);
    Full full{kSomeCluster, upload.stamp(), std::nullopt};
    upload.commit(object_name(full), manifest);
    return full;
  }

  std::shared_ptr<MemoryStore> store_ = std::make_shared<MemoryStore>();
};

TEST_F(RepositoryTest, StoresStreamsOfAnySizeInBoundedObjects) {
  const Repository repository = open(kSecret);
  for (const auto& [size, objects] : std::map<size_t, size_t>{
           {100, 1}, {kPieceBytes - 1, 2}, {kPieceBytes, 2}, {2 * kPieceBytes + 100, 3}}) {
    store_->objects.clear();
    const std::string stream = random_bytes(size);
    const Full full = store_stream(repository, stream);
    EXPECT_EQ(store_->objects.size(), objects) << size;
    for (const auto& [name, object] : store_->objects) EXPECT_LE(object.size(), kMaxObjectBytes);
    std::string read;
    repository.read_stream(kSomeCluster, full.stamp, repository.manifest(object_name(full)),
                           [&read](std::string_view bytes) { read += bytes; });
    EXPECT_TRUE(read == stream) << size;
  }
}

TEST_F(RepositoryTest, AFailedUploadLeavesNothing) {
  const Repository repository = open("");
  store_->before_change = [](const std::string& name) {
    if (name.ends_with("/000000000001")) throw Failure(kFailed, "full");
  };
  EXPECT_THROW(store_stream(repository, std::string(2 * kPieceBytes, 'x')), Failure);
  EXPECT_EQ(store_->objects.size(), 1U);
}

TEST_F(RepositoryTest, AFlippedBitInTheDescriptorHidesNoBackup) {
  const std::string name = object_name(store_stream(open(kSecret), "stream"));
  std::string& descriptor = store_->objects[kDescriptorName];
  const std::string intact = descriptor;
  for (size_t bit = 0; bit < intact.size() * 8; ++bit) {
    descriptor = intact;
    descriptor[bit / 8] = static_cast<char>(intact[bit / 8] ^ (1 << bit % 8));
    try {
      const Repository reader(store_, Envelope(kSecret), Repository::IfAbsent::read);
      EXPECT_EQ(reader.manifest(name).tail, "stream");
      EXPECT_THAT(reader.problem(), HasSubstr("is corrupt")) << descriptor;
    } catch (const Failure& failure) {
      EXPECT_THAT(failure.what(), HasSubstr("delete the corrupt")) << descriptor;
    }
  }
}

TEST_F(RepositoryTest, KeepsItsKeyEvenIfTheDescriptorIsLost) {
  const Repository repository = open(kSecret);
  store_stream(repository, "stream");
  EXPECT_THAT([&] { open(kSecret + "x"); }, ThrowsMessage<Failure>(HasSubstr("wrong encryption")));
  EXPECT_THAT([&] { open(""); }, ThrowsMessage<Failure>(HasSubstr("is encrypted")));
  EXPECT_TRUE(repository.is_current());
  store_->objects.erase("grey-repository.json");
  EXPECT_FALSE(repository.is_current());
  EXPECT_THROW(open(""), CorruptObject);
  EXPECT_THROW(open(kSecret + "x"), CorruptObject);
  EXPECT_NE(open(kSecret).id(), repository.id());
  store_->objects["grey-repository.json"] = R"({"format":2})";
  EXPECT_THAT([&] { open(kSecret); }, ThrowsMessage<Failure>(HasSubstr("newer greyctl")));
}

}  // namespace
}  // namespace greyctl::backups
