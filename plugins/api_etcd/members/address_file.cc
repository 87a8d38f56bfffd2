#include "members/address_file.h"

#include <utility>

#include "grey/glue/bytes.h"
#include "grey/glue/plugin.h"
#include "grey/glue/ref.h"
#include "grey/glue/status.h"

namespace grey::etcd {

namespace {

constexpr char kAddressDirectory[] = "api_etcd";
constexpr uint64_t kMaxAddressFileBytes = 16 << 20;

Status replace_address_file(Files* files, const std::string& bytes) {
  const std::string temporary = std::string(kAddressFilePath) + ".tmp";
  File* opened = nullptr;
  Status status = files->make_directory(kAddressDirectory);
  if (status.ok()) status = files->open(temporary.c_str(), kFileCreate, &opened);
  const auto file = Ref<File>::adopt(opened);
  if (status.ok()) status = file->truncate(0);
  if (status.ok()) status = file->write(0, view_of(bytes));
  if (status.ok()) status = file->sync();
  if (status.ok()) status = files->rename(temporary.c_str(), kAddressFilePath);
  if (status.ok()) status = files->sync_directory(kAddressDirectory);
  return status.ok() ? files->sync_directory(".") : status;
}

}  // namespace

std::string AddressFile::load() const {
  File* opened = nullptr;
  if (!host_->files()->open(kAddressFilePath, kFileReadOnly, &opened).ok()) return "";
  const auto file = Ref<File>::adopt(opened);
  uint64_t size = 0;
  if (!file->size(&size).ok() || size > kMaxAddressFileBytes) return "";
  std::string bytes(size, '\0');
  const Status status = file->read(0, reinterpret_cast<uint8_t*>(bytes.data()), size, &size);
  return status.ok() ? bytes : "";
}

void AddressFile::save(std::string bytes) {
  {
    const std::lock_guard lock(state_->mutex);
    state_->pending = std::move(bytes);
  }
  retry();
}

void AddressFile::retry() {
  {
    const std::lock_guard lock(state_->mutex);
    if (!state_->pending || std::exchange(state_->has_worker, true)) return;
  }
  if (submit(host_->workers(), [state = state_] { state->write_pending(); })) return;
  const std::lock_guard lock(state_->mutex);
  state_->has_worker = false;
}

void AddressFile::close() {
  state_->write_pending();
  const std::lock_guard lock(state_->write_mutex);
  state_->host = nullptr;
}

void AddressFile::State::write_pending() {
  const std::lock_guard write_lock(write_mutex);
  std::unique_lock lock(mutex);
  while (host && pending) {
    const std::string bytes = *pending;
    lock.unlock();
    const Status status = replace_address_file(host->files(), bytes);
    if (!status.ok() && !has_warned) {
      log_line(host, LogLevel::warning, "cannot write ", kAddressFilePath, ": ", describe(status),
               "; after a restart, MemberList may lack the addresses of nodes that are down");
    }
    has_warned = !status.ok();
    lock.lock();
    if (!status.ok()) break;
    if (pending == bytes) pending.reset();
  }
  has_worker = false;
}

}  // namespace grey::etcd
