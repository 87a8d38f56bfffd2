#include "backup/last_backup.h"

#include "layout/checksummed.h"
#include "layout/field_codec.h"
#include "layout/small_file.h"
#include "runtime/loops.h"

namespace grey::kv {
namespace {

constexpr uint8_t kBackupTimeVersion = 1;

constexpr auto kBackupTimeFields = [](auto& codec, Is<uint64_t> auto& unix_ms) {
  codec.constant(kBackupTimeVersion);
  codec(unix_ms);
};

}  // namespace

std::vector<uint8_t> encode_backup_time(uint64_t unix_ms) {
  return with_checksum(encode_fields<std::vector<uint8_t>>(kBackupTimeFields, unix_ms));
}

std::optional<uint64_t> decode_backup_time(ByteView bytes) {
  const std::optional<ByteView> body = without_checksum(bytes);
  uint64_t unix_ms = 0;
  if (!body || !decode_fields(*body, kBackupTimeFields, &unix_ms)) return std::nullopt;
  return unix_ms;
}

LastBackup::LastBackup(Host* host)
    : JobComponent(host->loop(0)),
      host_(host),
      gauge_(Ref<Instrument>::adopt(host->meter()->instrument(
          MetricKind::gauge, "grey_kv_last_backup_timestamp_seconds",
          "Unix time of the last successful backup through this node, kept across restarts; 0 if "
          "none.",
          "", nullptr, 0))) {
  std::vector<uint8_t> bytes;
  const Status status = load_small_file(host_->files(), kLastBackupPath, &bytes);
  if (status.code == StatusCode::not_found) return;
  if (status.ok()) unix_ms_ = decode_backup_time({bytes.data(), bytes.size()}).value_or(0);
  show();
  if (unix_ms_ != 0) return;
  log_line(host_, LogLevel::warning, "ignoring ", kLastBackupPath,
           ", which is corrupt or unreadable; the next backup through this node replaces it");
}

void LastBackup::record() {
  unix_ms_ = host_->clock()->wall_ms();
  show();
  if (scope_.idle()) scope_.spawn(save());
}

void LastBackup::show() {
  gauge_->set(static_cast<double>(unix_ms_) / 1000);
}

// Also stores the time of a backup that completes meanwhile, even at shutdown.
Async<> LastBackup::save() {
  uint64_t saved_ms = 0;
  while (saved_ms != unix_ms_) {
    saved_ms = unix_ms_;
    Status status = make_status(StatusCode::busy, "no worker is available");
    const auto write = [&] {
      status = save_small_file(host_->files(), kLastBackupPath, encode_backup_time(saved_ms));
    };
    co_await on_worker(scope_.loop(), host_->workers(), write);
    if (status.ok()) continue;
    log_line(host_, LogLevel::warning, "cannot write ", kLastBackupPath, ": ", describe(status),
             "; this node will not report the backup after a restart");
  }
}

}  // namespace grey::kv
