#include "log_file.h"

#include <charconv>
#include <set>

#include "grey/glue/crc32c.h"

namespace libraft {
namespace {

constexpr char kDirectory[] = "libraft";
// Byte N is kListed if group N has a log, so the groups write the list without a lock.
constexpr char kListPath[] = "libraft/groups";
constexpr std::string_view kListed = "L";
constexpr std::string_view kFormat = "libraft 1\n";
constexpr uint64_t kHeaderBytes = 128;

template <typename Fill>
void put_record(std::string* out, Fill fill) {
  std::string body;
  grey::WireWriter body_writer(&body);
  fill(&body_writer);
  grey::WireWriter writer(out);
  writer.number(grey::crc32c(grey::view_of(body)));
  writer.text(body);
}

// The result is not ok() if the record is corrupt.
grey::WireReader get_record(grey::WireReader* in) {
  const auto checksum = in->number<uint32_t>();
  const grey::ByteView bytes = in->bytes();
  grey::WireReader body(bytes);
  if (bytes.size == 0 || grey::crc32c(bytes) != checksum) body.spoil();
  return body;
}

void put_entries(const std::vector<Entry>& entries, std::string* bytes) {
  for (const Entry& entry : entries) put_record(bytes, [&](auto* out) { put_entry(entry, out); });
}

// For steps that cannot be repeated, even if the cause is a full disk.
Status as_final(Status status) {
  if (status.code == StatusCode::no_space) status.code = StatusCode::io_error;
  return status;
}

Status open_file(grey::Files* files, const std::string& path, uint32_t flags,
                 grey::Ref<grey::File>* out) {
  grey::File* file = nullptr;
  const Status status = files->open(path.c_str(), flags, &file);
  if (status.ok()) *out = grey::Ref<grey::File>::adopt(file);
  return status;
}

Status read_all(grey::File* file, std::string* bytes) {
  uint64_t size = 0;
  Status status = file->size(&size);
  bytes->resize(size);
  if (status.ok()) status = file->read(0, reinterpret_cast<uint8_t*>(bytes->data()), size, &size);
  bytes->resize(size);
  return status;
}

Status write_synced(grey::File* file, uint64_t offset, std::string_view bytes) {
  const Status status = file->write(offset, grey::view_of(bytes));
  return status.ok() ? as_final(file->sync()) : status;
}

class GroupLister final : public grey::FileVisitor {
 public:
  void entry(const char* name, uint64_t /*size*/, bool /*is_directory*/) noexcept override {
    uint32_t group = 0;
    const auto parsed = std::from_chars(name, name + std::strlen(name), group);
    if (parsed.ec == std::errc() && std::string_view(parsed.ptr) == ".log") groups.insert(group);
  }

  std::set<uint32_t> groups;
};

}  // namespace

std::string LogFile::path() const {
  return std::string(kDirectory) + "/" + std::to_string(group_) + ".log";
}

std::string LogFile::header(const LogState& state, uint64_t size) const {
  std::string bytes;
  put_record(&bytes, [&](auto* out) {
    out->text(kFormat);
    out->number(group_);
    for (const uint64_t number : {size, state.replica_id, state.term}) out->number(number);
    out->number(state.vote);
    put_position(state.base, out);
    out->number(static_cast<uint8_t>(state.dropped));
  });
  bytes.resize(kHeaderBytes);
  return bytes;
}

Status LogFile::load(LogState* state, std::deque<Entry>* entries) {
  const auto corrupt = [](const char* text) { return make_status(StatusCode::corruption, text); };
  std::string bytes;
  Status status = open_file(files_, path(), 0, &file_);
  if (status.code == StatusCode::not_found) return corrupt("the file is missing");
  if (status.ok()) status = read_all(file_.get(), &bytes);
  if (!status.ok()) return status;

  grey::WireReader in(grey::view_of(bytes));
  grey::WireReader head = get_record(&in);
  if (!head.ok()) return corrupt("the header is corrupt");
  if (head.text() != kFormat) return make_status(StatusCode::incompatible, "unknown file format");
  if (head.number<uint32_t>() != group_) return corrupt("the file belongs to another group");
  for (uint64_t* number : {&size_, &state->replica_id, &state->term}) {
    *number = head.number<uint64_t>();
  }
  state->vote = head.number<uint32_t>();
  state->base = get_position(&head);
  state->dropped = head.number<uint8_t>() != 0;
  if (size_ < kHeaderBytes || size_ > bytes.size()) return corrupt("the file is truncated");

  in = grey::WireReader({grey::view_of(bytes).data + kHeaderBytes, size_ - kHeaderBytes});
  grey::WireReader members = get_record(&in);
  state->members = get_members(&members);
  if (!members.ok()) return corrupt("the member list is corrupt");
  while (in.remaining() != 0) {
    grey::WireReader body = get_record(&in);
    Entry entry = get_entry(&body);
    const uint64_t kept = entry.at.index - state->base.index - 1;
    if (!body.done() || kept > entries->size()) return corrupt("an entry is corrupt");
    entries->resize(kept);
    entries->push_back(std::move(entry));
  }
  return status;
}

Status LogFile::append(const LogState& state, const std::vector<Entry>& entries) {
  if (!file_) return rewrite(state, entries);
  std::string bytes;
  put_entries(entries, &bytes);
  Status status = bytes.empty() ? grey::ok_status() : write_synced(file_.get(), size_, bytes);
  if (!status.ok()) return status;
  size_ += bytes.size();
  status = as_final(write_synced(file_.get(), 0, header(state, size_)));
  return status.ok() ? add_to_list() : status;
}

Status LogFile::rewrite(const LogState& state, const std::vector<Entry>& entries) {
  std::string bytes(kHeaderBytes, '\0');
  put_record(&bytes, [&](auto* out) { put_members(state.members, out); });
  put_entries(entries, &bytes);
  bytes.replace(0, kHeaderBytes, header(state, bytes.size()));

  const std::string temporary = path() + ".new";
  grey::Ref<grey::File> file;
  Status status = open_file(files_, temporary, grey::kFileCreate, &file);
  if (status.ok()) status = file->truncate(0);
  if (status.ok()) status = write_synced(file.get(), 0, bytes);
  if (status.ok()) status = files_->rename(temporary.c_str(), path().c_str());
  if (!status.ok()) {
    (void)files_->remove(temporary.c_str());  // only to return the space
    return status;
  }
  file_ = file;
  size_ = bytes.size();
  status = as_final(files_->sync_directory(kDirectory));
  return status.ok() ? add_to_list() : status;
}

Status LogFile::add_to_list() {
  if (listed_) return grey::ok_status();
  grey::Ref<grey::File> list;
  Status status = open_file(files_, kListPath, 0, &list);
  if (status.ok()) status = write_synced(list.get(), group_, kListed);
  // A lost list is not recreated: it would omit the logs that were lost with it.
  listed_ = status.ok() || status.code == StatusCode::not_found;
  return listed_ ? grey::ok_status() : status;
}

Status load_logs(grey::Files* files, bool new_node, StoredLogs* logs) {
  Status status = files->make_directory(kDirectory);
  if (status.ok()) status = files->sync_directory(".");
  if (!status.ok()) return status;

  grey::Ref<grey::File> list;
  std::string listed;
  status = open_file(files, kListPath, new_node ? grey::kFileCreate : 0, &list);
  if (status.ok()) status = list->sync();
  if (status.ok()) status = read_all(list.get(), &listed);
  if (!status.ok() && status.code != StatusCode::not_found) return status;
  logs->complete = status.ok();

  GroupLister lister;
  status = files->sync_directory(kDirectory);  // a killed process may have left a rename unsynced
  if (status.ok()) status = files->list(kDirectory, &lister);
  for (uint32_t group = 0; group < listed.size(); ++group) {
    if (listed[group] != '\0') lister.groups.insert(group);
  }
  for (const uint32_t group : lister.groups) {
    StoredLog log{LogFile(files, group)};
    log.status = log.file.load(&log.state, &log.entries);
    logs->groups.emplace(group, std::move(log));
  }
  return status;
}

}  // namespace libraft
