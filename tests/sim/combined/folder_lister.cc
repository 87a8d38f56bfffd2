#include "combined/folder_lister.h"

#include <algorithm>
#include <array>
#include <set>
#include <utility>
#include <vector>

#include "grey/glue/mark.h"
#include "grey/kv_access.h"
#include "grey/kv_folders.h"
#include "single_response.h"

namespace grey::sim {

struct FolderQuery {
  std::string entry_of(const std::string& key) const {
    const size_t at = key.find(separator, prefix_size);
    return at == std::string::npos ? key : key.substr(0, at + separator.size());
  }
  bool precedes(const std::string& a, const std::string& b) const {
    return reverse ? b < a : a < b;
  }

  std::string separator;
  uint32_t prefix_size = 0;
  uint32_t limit = 0;
  uint64_t max_bytes = 0;
  bool reverse = false;
};

struct FolderPage {
  bool ok = false;
  bool more = false;
  std::vector<std::string> keys = {};
};

namespace {

constexpr uint64_t kFolderTimeoutMs = 1'000;

// Deletes itself.
class PendingFolders final : private KvRangeDone {
 public:
  PendingFolders(FolderQuery query, std::function<void(const FolderPage&)> done)
      : query_(std::move(query)), done_(std::move(done)) {}

  void submit(KvService* service, Loop* loop) {
    KvCredentials credentials{};
    credentials.struct_size = sizeof(credentials);
    caller_ = Ref<KvCaller>::adopt(query_interface<KvAccess>(service)->sign_in(loop, &credentials));
    KvRangeRequest request{};
    request.struct_size = sizeof(request);
    request.limit = query_.limit;
    request.max_bytes = query_.max_bytes;
    request.reverse = query_.reverse ? 1 : 0;
    request.deadline_ns = loop->now_ns() + kFolderTimeoutMs * testkit::kMillisecondNs;
    const KvFolderLevel level{view_of(query_.separator), query_.prefix_size, query_.limit};
    query_interface<KvFolders>(caller_.get())->list(&request, &level, nullptr, this);
  }

 private:
  void done(KvCode code, const char*, const KvItem* items, uint32_t count, bool more,
            uint64_t) noexcept override {
    FolderPage page{code == KvCode::ok, more};
    for (uint32_t i = 0; i < count; ++i) page.keys.push_back(string_of(items[i].key));
    done_(page);
    delete this;
  }

  const FolderQuery query_;
  const std::function<void(const FolderPage&)> done_;
  Ref<KvCaller> caller_;
};

}  // namespace

FolderLister::FolderLister(SimCluster* cluster)
    : cluster_(cluster), random_(cluster->world().random().branch()) {}

void FolderLister::step() {
  constexpr std::array kSeparators{"/", "/", "1", "t/"};
  const FolderQuery query{kSeparators.at(random_.below(kSeparators.size())),
                          static_cast<uint32_t>(random_.below(10)),
                          static_cast<uint32_t>(random_.between(1, 80)),
                          uint64_t{256} << random_.below(10), random_.chance(50)};
  SimDaemon* daemon = cluster_->any_daemon(&random_);
  if (!daemon) return;
  const auto listed = [this, query, began = updates_](const FolderPage& page) {
    if (!checking_ || !page.ok) return;
    GREY_MARK("sim: combined: folders are listed");
    const std::string wrong = check(query, began, page);
    if (!wrong.empty()) cluster_->fail("a listing of folders " + wrong);
  };
  const auto respond =
      expect_response<FolderPage>(cluster_, daemon, kFolderTimeoutMs + 200, listed);
  daemon->on_service([query, respond](Loop* loop, KvService* service) {
    if (service) (new PendingFolders(query, respond))->submit(service, loop);
  });
}

void FolderLister::on_update(const KeyUpdate& update) {
  ++updates_;
  Life& life = keys_[update.key];
  const bool is_permanent =
      update.after && update.after->expires == 0 && update.after->lease == LeaseId{};
  life.permanent_since = is_permanent ? std::min(life.permanent_since, updates_) : kNotYet;
  life.absent_since = update.after ? kNotYet : updates_;
}

std::string FolderLister::check(const FolderQuery& query, uint64_t began,
                                const FolderPage& page) const {
  if (page.keys.size() > query.limit || (page.more && page.keys.empty())) return "has a wrong size";
  std::set<std::string> listed;
  for (size_t i = 0; i < page.keys.size(); ++i) {
    if (i != 0 && !query.precedes(page.keys[i - 1], page.keys[i])) return "is out of order";
    listed.insert(query.entry_of(page.keys[i]));
  }
  std::set<std::string> unexplained = listed;
  for (const auto& [key, life] : keys_) {
    if (life.absent_since <= began) continue;
    const std::string entry = query.entry_of(key);
    unexplained.erase(entry);
    const bool is_covered = !page.more || query.precedes(key, page.keys.back());
    if (is_covered && life.permanent_since <= began && !listed.contains(entry))
      return "omits " + key;
  }
  return unexplained.empty() ? "" : "has the absent entry " + *unexplained.begin();
}

}  // namespace grey::sim
