#include "log_file.h"

#include <charconv>
#include <set>

#include "grey/glue/crc32c.h"
#include "grey/glue/wire.h"

namespace mine {
namespace {

using grey::Status;
using grey::StatusCode;

constexpr std::string_view kFormat = "log v1\n";
constexpr std::string_view kPrefix = "group-";
constexpr uint64_t kHeaderBytes = 128;
// Byte N of the list is kListed if group N has a log, so the groups can write it without a lock.
constexpr std::string_view kListed = "L";

std::string list_path() {
  return std::string(kDirectory) + "/groups";
}

// A record is a checksum and a length-prefixed body.
void put_record(const std::string& body, std::string* out) {
  grey::WireWriter writer(out);
  writer.number(grey::crc32c(grey::view_of(body)));
  writer.text(body);
}

// Returns a reader of the body, which is not ok() if the record is corrupt.
grey::WireReader get_record(grey::WireReader* in) {
  const auto checksum = in->number<uint32_t>();
  const grey::ByteView bytes = in->bytes();
  grey::WireReader body(bytes);
  if (!in->ok() || bytes.size == 0 || grey::crc32c(bytes) != checksum) body.spoil();
  return body;
}

std::string encode_header(const LogHeader& header) {
  std::string body(kFormat);
  grey::WireWriter writer(&body);
  writer.number(header.group);
  writer.number(header.node_number);
  for (const uint64_t number : {header.replica_id, header.term, header.first_index,
                                header.last_index, header.timestamp_ms, header.entry_bytes}) {
    writer.number(number);
  }
  std::string out;
  put_record(body, &out);
  out.resize(kHeaderBytes);
  return out;
}

Status decode_header(grey::WireReader in, LogHeader* header) {
  grey::WireReader body = get_record(&in);
  if (!body.ok()) return make_status(StatusCode::corruption, "the header has a bad checksum");
  if (text_of(body.raw(kFormat.size())) != kFormat) {
    return make_status(StatusCode::incompatible, "the file has an unknown format version");
  }
  if (body.number<uint32_t>() != header->group) {
    return make_status(StatusCode::corruption, "the file belongs to another group");
  }
  header->node_number = body.number<uint32_t>();
  for (uint64_t* number : {&header->replica_id, &header->term, &header->first_index,
                           &header->last_index, &header->timestamp_ms, &header->entry_bytes}) {
    *number = body.number<uint64_t>();
  }
  return grey::ok_status();
}

std::string encode_entries(const std::vector<Entry>& entries) {
  std::string out;
  for (const Entry& entry : entries) {
    std::string body;
    grey::WireWriter writer(&body);
    for (const uint64_t number : {entry.index, entry.term, entry.timestamp_ms}) {
      writer.number(number);
    }
    writer.raw(entry.payload.view());
    put_record(body, &out);
  }
  return out;
}

Status decode_entries(grey::WireReader in, const LogHeader& header, std::vector<Entry>* entries) {
  for (uint64_t index = header.first_index; index <= header.last_index; ++index) {
    grey::WireReader body = get_record(&in);
    Entry& entry = entries->emplace_back();
    for (uint64_t* number : {&entry.index, &entry.term, &entry.timestamp_ms}) {
      *number = body.number<uint64_t>();
    }
    if (!body.ok() || entry.index != index) {
      return make_status(StatusCode::corruption, "a committed entry is corrupt or missing");
    }
    entry.payload = grey::Buffer::copy_of(body.rest());
  }
  return grey::ok_status();
}

// For steps whose failure leaves the log in an unknown state, even if the cause is a full disk.
Status as_fatal(Status status) {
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

Status read_file(grey::Files* files, const std::string& path, std::vector<uint8_t>* bytes) {
  grey::Ref<grey::File> file;
  uint64_t size = 0;
  Status status = open_file(files, path, grey::kFileReadOnly, &file);
  if (status.ok()) status = file->size(&size);
  bytes->resize(size);
  if (status.ok()) status = file->read(0, bytes->data(), bytes->size(), &size);
  bytes->resize(size);
  return status;
}

class GroupLister final : public grey::FileVisitor {
 public:
  void entry(const char* name, uint64_t /*size*/, bool /*is_directory*/) noexcept override {
    const std::string_view text = name;
    if (!text.starts_with(kPrefix)) return;
    uint32_t group = 0;
    const auto parsed = std::from_chars(name + kPrefix.size(), name + text.size(), group);
    if (parsed.ec == std::errc() && std::string_view(parsed.ptr) == ".log") groups.insert(group);
  }

  std::set<uint32_t> groups;
};

}  // namespace

std::string LogFile::path() const {
  return std::string(kDirectory) + "/" + std::string(kPrefix) + std::to_string(header_.group) +
         ".log";
}

Status LogFile::load(std::vector<Entry>* entries) {
  std::vector<uint8_t> bytes;
  Status status = read_file(files_, path(), &bytes);
  if (status.code == StatusCode::not_found) {
    return make_status(StatusCode::corruption, "the file is missing");
  }
  if (!status.ok()) return status;
  grey::WireReader in({bytes.data(), bytes.size()});
  status = decode_header(grey::WireReader(in.raw(kHeaderBytes)), &header_);
  return status.ok() ? decode_entries(in, header_, entries) : status;
}

Status LogFile::begin_term() {
  LogHeader next = header_;
  ++next.term;
  Status status = open_file(files_, path(), 0, &file_);
  if (status.ok()) {
    status = write_header(next);
  } else if (status.code == StatusCode::not_found && next.entry_bytes == 0) {
    status = replace(next, "");
  }
  return status.ok() ? add_to_list() : status;
}

Status LogFile::add_to_list() {
  grey::Ref<grey::File> list;
  Status status = open_file(files_, list_path(), 0, &list);
  // A lost list is not recreated: it would omit the groups whose logs were lost with it.
  if (status.code == StatusCode::not_found) return grey::ok_status();
  if (status.ok()) status = list->write(header_.group, grey::view_of(kListed));
  return status.ok() ? as_fatal(list->sync()) : status;
}

Status LogFile::append(const std::vector<Entry>& entries) {
  const std::string bytes = encode_entries(entries);
  const uint64_t end = kHeaderBytes + header_.entry_bytes;
  Status status = file_->write(end, grey::view_of(bytes));
  if (status.ok()) status = as_fatal(file_->sync());
  if (!status.ok()) {
    (void)file_->truncate(end);  // only to return the space
    return status;
  }
  LogHeader next = header_;
  next.last_index = entries.back().index;
  next.timestamp_ms = entries.back().timestamp_ms;
  next.entry_bytes += bytes.size();
  return write_header(next);
}

Status LogFile::truncate_through(uint64_t index) {
  std::vector<Entry> entries;
  const Status status = load(&entries);
  if (!status.ok()) return status;
  std::erase_if(entries, [index](const Entry& entry) { return entry.index <= index; });
  const std::string bytes = encode_entries(entries);
  LogHeader next = header_;
  next.first_index = index + 1;
  next.entry_bytes = bytes.size();
  return replace(next, bytes);
}

Status LogFile::write_header(const LogHeader& header) {
  Status status = file_->write(0, grey::view_of(encode_header(header)));
  if (status.ok()) status = file_->sync();
  if (status.ok()) header_ = header;
  return as_fatal(status);
}

Status LogFile::replace(const LogHeader& header, const std::string& entry_bytes) {
  const std::string temporary = path() + ".new";
  grey::Ref<grey::File> file;
  Status status = open_file(files_, temporary, grey::kFileCreate, &file);
  if (status.ok()) status = file->truncate(0);
  if (status.ok()) status = file->write(0, grey::view_of(encode_header(header) + entry_bytes));
  if (status.ok()) status = file->sync();
  if (status.ok()) status = files_->rename(temporary.c_str(), path().c_str());
  if (!status.ok()) {
    (void)files_->remove(temporary.c_str());  // only to return the space
    return status;
  }
  file_ = file;
  header_ = header;
  return as_fatal(files_->sync_directory(kDirectory));
}

Status load_logs(grey::Files* files, std::map<uint32_t, StoredLog>* logs, bool* has_list) {
  std::vector<uint8_t> list;
  Status status = read_file(files, list_path(), &list);
  *has_list = status.ok();
  if (!status.ok() && status.code != StatusCode::not_found) return status;
  GroupLister lister;
  status = files->list(kDirectory, &lister);
  for (uint32_t group = 0; group < list.size(); ++group) {
    if (list[group] == kListed[0]) lister.groups.insert(group);
  }
  for (const uint32_t group : lister.groups) {
    StoredLog log{LogFile(files, {.group = group}), {}};
    log.status = log.file.load(&log.entries);
    logs->emplace(group, std::move(log));
  }
  return status.code == StatusCode::not_found ? grey::ok_status() : status;
}

Status create_list(grey::Files* files) {
  grey::Ref<grey::File> list;
  const Status status = open_file(files, list_path(), grey::kFileCreate, &list);
  return status.ok() ? list->sync() : status;
}

}  // namespace mine
