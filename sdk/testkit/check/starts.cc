// Where an engine keeps what it has, and how it begins with what it finds there.
#include <filesystem>
#include <fstream>
#include <map>
#include <sstream>

#include "checks.h"
#include "grey/cipher/fake_data_keys.h"
#include "grey/offline.h"
#include "trial.h"

namespace grey::testkit {
namespace {

namespace fs = std::filesystem;

// Of each file below the folder its bytes, by where it stands; folders end with a slash.
std::map<std::string, std::string> files_in(const std::string& folder) {
  std::map<std::string, std::string> files;
  for (const auto& entry : fs::recursive_directory_iterator(folder)) {
    std::ostringstream bytes;
    const bool is_file = entry.is_regular_file();
    if (is_file) bytes << std::ifstream(entry.path()).rdbuf();
    files[fs::relative(entry.path(), folder).string() + (is_file ? "" : "/")] = bytes.str();
  }
  return files;
}

void fill(const Job& job) {
  Trial trial(job);
  trial.open(kPartition);
  trial.write(kPartition, numbered(0, 500, std::string(1000, 'v')));
  trial.flush();
  trial.write(kPartition, numbered(0, 100, "young"));
}

// A start that may fail, and the stop that follows in any case.
class Attempt {
 public:
  explicit Attempt(const Job& job, Object* offline = nullptr) : job_(job), host_(job.folder) {
    host_.settings = job.plugin.options(job.settings);
    host_.on_log = [notes = job.notes](std::string_view line) { notes->log(line); };
    if (job.data_keys) host_.abilities[DataKeys::kInterfaceId] = job.data_keys;
    if (offline) host_.abilities[OfflineHost::kInterfaceId] = offline;
    job_.notes->asks("grey_plugin_create");
    ErrorText error = empty_error_text();
    plugin_ = Ref<Plugin>::adopt(job.plugin.create(&host_, &error));
    if (!plugin_) job_.notes->wrong("cannot create the plugin: " + std::string(error.text));
    job_.notes->asks("start()");
    status = plugin_->start(&error);
    reason = error.text;
  }
  ~Attempt() {
    job_.notes->asks(status.ok() ? "stop()" : "stop() after a failed start()");
    Told told;
    plugin_->stop(&told);
    if (host_.fake_loop().run_until([&] { return told.times != 0; }, job_.patience_ms)) return;
    job_.notes->wrong("stop() did not complete");
  }
  Attempt(const Attempt&) = delete;
  Attempt& operator=(const Attempt&) = delete;

  Plugin* plugin() { return plugin_.get(); }

  Status status = ok_status();
  std::string reason;

 private:
  const Job& job_;
  FakeHost host_;
  Ref<Plugin> plugin_;
};

void require_encrypted_files(Trial& trial, const Ops& ops) {
  for (const auto& [name, bytes] : files_in(trial.job().folder)) {
    for (const Op& op : ops) {
      if (bytes.find(op.key) != std::string::npos || bytes.find(op.value) != std::string::npos) {
        trial.wrong("with encryption enabled, \"" + name + "\" has a key or value in plaintext");
      }
    }
  }
}

void require_usage(Trial& trial) {
  const auto files = query_interface<StorageEncryption>(trial.engine().plugin());
  if (!files) trial.wrong("the plugin's query() does not return StorageEncryption");
  EncryptionUsage usage{};
  usage.struct_size = sizeof(usage);
  trial.engine().notes().asks("encryption_usage");
  const Status status = files->encryption_usage(&usage);
  if (!status.ok()) trial.wrong("encryption_usage returned " + describe(status));
  if (usage.plaintext_bytes != 0 || usage.old_key_bytes != 0 || usage.active_key_bytes == 0) {
    trial.wrong("encryption_usage does not report all data of a new engine under the active key");
  }
}

}  // namespace

void check_homes(const Job& job) {
  fill(job);
  const std::string home = job.plugin.descriptor->name;
  for (const auto& entry : fs::directory_iterator(job.folder)) {
    const std::string name = entry.path().filename();
    if (name == home) continue;
    job.notes->wrong(
        "the engine stores \"" + name +
        "\" in the data directory; greyd, greyctl fsck and repair look for its files only in \"" +
        home + "\" (the plugin's name)");
  }
  if (job.keeps && !fs::exists(job.folder + "/" + home)) {
    job.notes->wrong("the engine stores nothing in \"" + home +
                     "\", its subdirectory of the data directory");
  }
}

void check_readers(const Job& job) {
  if (!job.keeps) job.notes->skip("the engine is volatile");
  struct Offline final : Service<OfflineHost> {
    bool read_only() noexcept override { return true; }
    Status read_input(uint8_t*, uint64_t, uint64_t* got) noexcept override {
      *got = 0;
      return ok_status();
    }
  } offline;
  const auto compare = [&](const std::map<std::string, std::string>& before, const char* when) {
    const auto after = files_in(job.folder);
    for (const auto& [name, bytes] : before) {
      const auto now = after.find(name);
      if (now != after.end() && now->second == bytes) continue;
      job.notes->wrong(std::string(when) + " \"" + name + "\" was " +
                       (now == after.end() ? "deleted" : "changed") +
                       ", though OfflineHost::read_only() is true");
    }
    for (const auto& [name, bytes] : after) {
      if (before.contains(name)) continue;
      job.notes->wrong(std::string(when) + " \"" + name +
                       "\" was created, though OfflineHost::read_only() is true");
    }
  };
  const auto nothing = files_in(job.folder);
  {
    const Attempt attempt(job, &offline);
    if (attempt.status.code != StatusCode::not_found) {
      job.notes->wrong("in an empty directory, a read-only start() returned " +
                       describe(attempt.status) + " instead of not_found");
    }
  }
  compare(nothing, "in an empty directory,");
  fill(job);
  const auto before = files_in(job.folder);
  {
    Attempt attempt(job, &offline);
    if (!attempt.status.ok()) {
      job.notes->wrong("a read-only start() returned " + describe(attempt.status) + ": " +
                       attempt.reason);
    }
    const Ref<Storage> storage = query_interface<Storage>(attempt.plugin());
    PartitionState state{};
    state.struct_size = sizeof(state);
    const Status status = storage->open_partition(kPartition, &state);
    if (!status.ok() || state.exists == 0) {
      job.notes->wrong("a read-only start() did not find an existing partition");
    }
  }
  compare(before, "during start(),");
}

// Whether a read finds it is for `verify`; here nothing may crash, and who is refused must know
// why.
void check_damage(const Job& job) {
  if (!job.keeps) job.notes->skip("the engine is volatile");
  fill(job);
  const std::string home = job.folder + "/" + job.plugin.descriptor->name;
  if (!fs::exists(home)) job.notes->skip("no such directory: " + home);
  const auto whole = files_in(home);
  const auto restore = [&] {
    for (const auto& entry : fs::directory_iterator(home)) fs::remove_all(entry.path());
    for (const auto& [name, bytes] : whole) {  // a folder comes before what is in it
      const std::string path = home + "/" + name;
      path.ends_with('/') ? (void)fs::create_directory(path) : (void)(std::ofstream(path) << bytes);
    }
  };
  uint64_t done = 0;
  for (const auto& [name, bytes] : whole) {
    job.notes->progress(done++, whole.size());
    if (bytes.empty()) continue;
    for (const bool cut : {false, true}) {
      restore();
      std::string damaged = bytes;
      if (cut) damaged.resize(bytes.size() / 2);
      for (size_t i = damaged.size() / 3; i < std::min(damaged.size(), damaged.size() / 3 + 100);
           ++i) {
        damaged[i] = static_cast<char>(damaged[i] ^ 0x55);
      }
      std::ofstream(home + "/" + name, std::ios::trunc) << damaged;
      const Attempt attempt(job);
      if (attempt.status.ok() || !attempt.reason.empty()) continue;
      job.notes->wrong("with a corrupt \"" + name + "\" start() returned " +
                       describe(attempt.status) + " and left ErrorText empty");
    }
  }
}

void check_encryption(const Job& job) {
  if (!job.keeps) job.notes->skip("the engine is volatile");
  if (!provides(job, StorageEncryption::kInterfaceId)) {
    job.notes->skip("the engine does not support encryption at rest");
  }
  cipher::FakeDataKeys keys(1);
  Job encrypted = job;
  encrypted.data_keys = &keys;
  // Text without repetitions, so that compression does not hide it.
  const Ops ops = {put("Zq7xK2mWv9Lp", "h4TnB8cYr1Gd"), put("u5JfE3sNa6Xo", "Rk0wVi7DyM2b")};
  {
    Trial trial(encrypted);
    trial.open(kPartition);
    trial.write(kPartition, {ops[0]});
    trial.flush();
    require_encrypted_files(trial, ops);
    require_usage(trial);
    keys.rotate();
    trial.write(kPartition, {ops[1]});
    trial.flush();
    trial.restart();
    require_encrypted_files(trial, ops);
  }
  {
    cipher::FakeDataKeys other_keys(2);
    Job foreign = job;
    foreign.data_keys = &other_keys;
    const Attempt attempt(foreign);
    const Status status = attempt.status;
    if (status.ok() || status.code == StatusCode::corruption || attempt.reason.empty()) {
      job.notes->wrong("with an unknown data key, start() returned " + describe(status) +
                       "; it must fail with an ErrorText, and must not report corruption");
    }
  }
  Engine engine(encrypted);
  engine.open(kPartition);
  for (const Op& op : ops) {
    if (engine.get(kPartition, op.key) == op.value) continue;
    job.notes->wrong("a start with an unknown data key destroyed data");
  }
}

}  // namespace grey::testkit
