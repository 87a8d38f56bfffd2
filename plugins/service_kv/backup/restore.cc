#include "backup/restore.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "backup/restored_file.h"
#include "backup/restoring/part_merger.h"
#include "backup/restoring/partition_importer.h"
#include "backup/restoring/restored_keyspaces.h"
#include "backup/restoring/restored_storage.h"
#include "grey/backup/part.h"
#include "grey/backup/reader.h"
#include "grey/backup/staleness.h"
#include "grey/common/reserved_keys.h"
#include "grey/common/text.h"
#include "grey/glue/status.h"
#include "grey/offline.h"
#include "layout/access_file.h"
#include "layout/engine_owner.h"
#include "layout/placement.h"
#include "layout/slots.h"

namespace grey::kv {
namespace {

constexpr size_t kNamedTransactions = 3;
constexpr uint64_t kPieceBytes = 1 << 20;
constexpr uint64_t kCheckShare = 6;  // of the progress, if a file is read twice

std::string named_key(std::string_view key) {
  constexpr size_t kNamedKeyBytes = 100;
  return json_string(to_utf8(std::string(key.substr(0, kNamedKeyBytes))));
}

// A pipe is stored as it is read. A file is checked first, and then read again in the order of the
// new shards.
class Restoration final : private backup::ReaderHandler, private MergedItems {
 public:
  Restoration(Host* host, uint32_t number, RestoreObserver* observer)
      : host_(host), observer_(observer), input_(query_interface<OfflineInput>(host)) {
    if (input_) merger_.emplace(input_.get());
    file_.settings = read_settings(host->config());
    file_.number = number;
  }

  // Empty, or what is wrong.
  std::string run() {
    revisions_.minimum = static_cast<uint64_t>(host_->config()->integer("restore.min_revision", 0));
    if (revisions_.minimum > kHighestMinRevision) {
      return "--min-revision must be at most " + std::to_string(kHighestMinRevision);
    }
    renames_ = host_->config()->integer("restore.rename_reserved", 0) != 0;
    mark_engine_as_own(host_);
    const Ref<OfflineHost> offline = query_interface<OfflineHost>(host_);
    std::string piece(kPieceBytes, '\0');
    uint64_t got = 1;
    while (got != 0) {
      const Status status =
          offline->read_input(reinterpret_cast<uint8_t*>(piece.data()), piece.size(), &got);
      if (!status.ok()) return "the snapshot cannot be read: " + describe(status);
      if (!reader_.feed(view_of(std::string_view(piece).substr(0, got)))) break;
      input_bytes_ += got;
      observer_->progress(merger_ ? input_bytes_ / kCheckShare : input_bytes_);
    }
    if (!reader_.finish()) {
      return reader_.error().empty() ? problem_ : "the snapshot " + reader_.error();
    }
    if (renamed_ != 0) {
      warnings_ = ". Renamed " + std::to_string(renamed_) + " keys from __keyspace__/{ to " +
                  std::string(kRenamedKeysBegin) + warnings_;
    }
    if (revisions_.highest >= kFloorLimit) {
      return "the snapshot's revisions are too high to continue from";
    }
    file_.revisions = revisions_;
    Status status =
        merger_ ? merger_->merge(is_here_, importer_->max_imports(), this) : ok_status();
    if (!status.ok()) {
      return problem_.empty() ? "the snapshot cannot be read: " + describe(status) : problem_;
    }
    status = importer_->finish();
    if (status.ok() && !importer_->is_durable()) {
      return "the storage engine is not persistent; choose another storage.engine";
    }
    if (status.ok() && !rules_.empty()) {
      status = save_access_file(host_->files(), query_interface<DataKeys>(host_).get(), rules_);
    }
    if (status.ok()) status = save_restored_file(host_->files(), file_);
    return status.ok() ? "" : failure(status);
  }

  std::string summary() const {
    return "restored this node's replicas: " + std::to_string(items_) + " of " +
           std::to_string(all_items_) + " keys, " + std::to_string(shards_) + " of " +
           std::to_string(file_.settings.shards) +
           " shards; restore this file on every node in cluster.bootstrap_peers, then start them "
           "to form a new cluster" +
           floors_.warning() + warnings_;
  }

 private:
  static std::string failure(Status status) {
    return "the data cannot be written: " + describe(status);
  }

  // The new cluster reserves the prefix of keyspaces, and so would hide an ordinary key under it.
  bool is_stray(const backup::Item& item) {
    const std::string_view key = text_of(item.key);
    return is_keyspace_key(key) && !keyspaces_.is_record(key, text_of(item.value));
  }

  bool rename(backup::Item* item, std::string* new_key) {
    if (!renames_) {
      problem_ = "the snapshot has keys such as " + named_key(text_of(item->key)) +
                 ", whose prefix a new cluster reserves for the etcd API; pass --rename-reserved "
                 "on every node to restore them under " +
                 std::string(kRenamedKeysBegin);
      return false;
    }
    ++renamed_;
    *new_key = renamed_key(text_of(item->key));
    item->key = view_of(*new_key);
    return true;
  }

  // Only the names are kept, and only with the flag.
  bool has_unique_name(std::string_view key) {
    if (!renames_ || !key.starts_with(kRenamedKeysBegin) || new_names_.emplace(key).second) {
      return true;
    }
    problem_ = "renaming would overwrite the snapshot's key " + named_key(key) +
               "; restore it with the release that wrote it, and rename or delete one of the two";
    return false;
  }

  bool heading(const backup::Heading& heading) override {
    keyspaces_ = BackupKeyspaces(heading.version);
    if (heading.stale) {
      warnings_ = ". Warning:";
      for (const std::string& text : backup::stale_warnings(*heading.stale))
        warnings_ += " " + text;
      // Last, because the summary is cut off at about 1,000 bytes.
      for (size_t i = 0; i < std::min(heading.stale->partial.size(), kNamedTransactions); ++i) {
        warnings_ += " Check " + backup::transaction_text(heading.stale->partial[i]) + ".";
      }
    }
    rules_ = heading.access_rules;
    AccessRules rules;
    const Status readable =
        rules_.empty() ? ok_status() : decode_access_rules(view_of(rules_), &rules);
    if (!readable.ok()) {
      problem_ = "the snapshot's access rules cannot be read: " + describe(readable);
      return false;
    }
    if (rules.mode == KvAccessMode::enforced) {
      warnings_ = ". Access control stays enabled, with the tokens of the backup" + warnings_;
    }
    if (heading.shards > file_.settings.shards) {
      warnings_ = ". The backup has " + std::to_string(heading.shards) +
                  " shards, more than storage.shards; raise that and restore again, or run greyctl "
                  "cluster split later" +
                  warnings_;
    }
    revisions_.highest = heading.highest_index;
    revisions_.taken_ms = heading.taken_ms;
    floors_ = {heading, revisions_, host_->config()->integer("restore.short_revisions", 0) != 0};
    problem_ = floors_.problem();
    file_.settings.restored = {heading.id, kProvisionalRevision, floors_.has_short_revisions()};
    return problem_.empty() && open_partitions();
  }
  bool open_partitions() {
    importer_.emplace(host_, static_cast<Storage*>(host_->interface_of(Storage::kInterfaceId)),
                      kProvisionalRevision, kBeginTerm);
    const ClusterSettings& settings = file_.settings;
    is_here_.resize(settings.shards);
    for (uint32_t shard = 0; shard < settings.shards; ++shard) {
      const auto replicas =
          genesis_placement(group_of_shard(shard), settings.nodes(), settings.replication_factor);
      is_here_[shard] = file_.number == 0 ||
                        std::any_of(replicas.begin(), replicas.end(), [&](const auto& replica) {
                          return replica.node_number == file_.number;
                        });
      if (!is_here_[shard]) continue;
      ++shards_;
      if (!good(importer_->open(group_of_shard(shard)))) return false;
    }
    return true;
  }
  bool part(ByteView packed) override {
    backup::Part part;
    if (!backup::unpack_part(packed, &part)) {
      problem_ = "cannot decompress a part of the snapshot";
      return false;
    }
    std::string new_key;
    for (backup::Item item : part.items) {
      if (is_stray(item) && !rename(&item, &new_key)) return false;
      if (!has_unique_name(text_of(item.key))) return false;
      floors_.note(item);
      // The bound in a stale backup's heading depends on a clock.
      revisions_.highest = std::max(revisions_.highest, item.revision);
    }
    if (!merger_) return store_part(part);
    merger_->note_part(reader_.position(), packed, part);
    return true;
  }
  bool store_part(const backup::Part& part) {
    std::set<uint32_t>& filled = filled_shards_[part.shard];
    return std::ranges::all_of(part.items, [&](const backup::Item& item) {
      const uint32_t shard = shard_of(item.key, file_.settings.shards);
      if (!is_here_[shard]) return true;
      filled.insert(shard);
      return add(shard, item).ok();
    });
  }
  bool end_of_shard(uint32_t source, const backup::Totals&) override {
    return std::ranges::all_of(std::exchange(filled_shards_[source], {}), [this](uint32_t shard) {
      return good(importer_->end_import(group_of_shard(shard)));
    });
  }
  bool end(const backup::Totals& totals) override {
    all_items_ = totals.items;
    return true;
  }

  // A renamed key keeps its hash tag, and so its shard.
  Status add(uint32_t shard, const backup::Item& item) override {
    const std::string new_key = is_stray(item) ? renamed_key(text_of(item.key)) : "";
    backup::Item stored = item;
    if (!new_key.empty()) stored.key = view_of(new_key);
    const std::optional<std::string> new_value = floors_.changed_value(stored);
    if (new_value) stored.value = view_of(*new_value);
    ++items_;
    const Status status = importer_->add(group_of_shard(shard), stored);
    good(status);
    return status;
  }
  Status end_shards() override {
    const Status status = importer_->end_imports();
    good(status);
    return status;
  }
  void progress(double part) override {
    const uint64_t checked = input_bytes_ / kCheckShare;
    observer_->progress(checked +
                        static_cast<uint64_t>(part * static_cast<double>(input_bytes_ - checked)));
  }

  bool good(Status status) {
    if (!status.ok()) problem_ = failure(status);
    return status.ok();
  }

  Host* host_;
  RestoreObserver* const observer_;
  const Ref<OfflineInput> input_;  // null for a pipe
  std::optional<PartMerger> merger_;
  uint64_t input_bytes_ = 0;
  RestoredFile file_;
  RestoredRevisions revisions_;
  backup::Reader reader_{this};
  std::optional<PartitionImporter> importer_;
  std::map<uint32_t, std::set<uint32_t>> filled_shards_;  // by shard of the backup, from a pipe
  std::vector<bool> is_here_;  // by shard
  uint64_t items_ = 0;
  uint64_t all_items_ = 0;
  uint32_t shards_ = 0;
  BackupKeyspaces keyspaces_;
  RestoredKeyspaces floors_;
  bool renames_ = false;
  uint64_t renamed_ = 0;
  std::set<std::string> new_names_;
  std::string rules_;
  std::string problem_;
  std::string warnings_;
};

}  // namespace

Status BackupRestorer::restore(uint32_t number, RestoreObserver* observer,
                               ErrorText* outcome) noexcept {
  Restoration restoration(host_, number, observer);
  const std::string problem = restoration.run();
  set_error(outcome, problem.empty() ? restoration.summary() : problem);
  return problem.empty() ? ok_status() : make_status(StatusCode::failed);
}

}  // namespace grey::kv
