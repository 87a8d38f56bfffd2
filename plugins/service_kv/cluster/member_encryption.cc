#include "cluster/member_encryption.h"

#include <charconv>
#include <vector>

#include "grey/encryption.h"
#include "grey/glue/plugin.h"
#include "grey/glue/status.h"
#include "grey/peers.h"
#include "layout/required_encryption.h"
#include "layout/small_file.h"
#include "runtime/loops.h"

namespace grey::kv {
namespace {

constexpr char kRequirementPath[] = "service_kv/require-encryption";
constexpr uint64_t kRequirementRetryNs = 30'000'000'000;

// An unreadable file requires encryption until the control state is known.
std::optional<uint64_t> load_requirement(Files* files) {
  std::vector<uint8_t> bytes;
  const Status status = load_small_file(files, kRequirementPath, &bytes);
  if (status.code == StatusCode::not_found) return std::nullopt;
  const std::string text(bytes.begin(), bytes.end());
  uint64_t revision = 0;
  std::from_chars(text.data(), text.data() + text.size(), revision);
  return revision;
}

Status save_requirement(Files* files, std::optional<uint64_t> since) {
  if (!since) {
    const Status status = files->remove(kRequirementPath);
    return status.code == StatusCode::not_found ? ok_status() : status;
  }
  const std::string text = std::to_string(*since) + '\n';
  return save_small_file(files, kRequirementPath, {text.begin(), text.end()});
}

bool encrypts_own_data(Host* host) {
  return static_cast<bool>(query_interface<DataKeys>(host));
}

uint64_t encryption_of_peer(Host* host, uint32_t number) {
  PeerInfo info{};
  info.struct_size = sizeof(info);
  return host->peers()->info(number, &info) ? info.encryption : uint64_t{kPeerEncryptionUnknown};
}

}  // namespace

MemberEncryption member_encryption(Host* host, const ControlState& state, uint32_t own_number) {
  const uint64_t own = encrypts_own_data(host) ? kPeerEncryptionOn : kPeerEncryptionOff;
  MemberEncryption out;
  for (const auto& [number, member] : state.members) {
    if (!member.belongs()) continue;
    const uint64_t encryption = number == own_number ? own : encryption_of_peer(host, number);
    if (encryption == kPeerEncryptionOn) {
      out.on.insert(number);
    } else {
      (encryption == kPeerEncryptionOff ? out.off : out.unknown).insert(number);
    }
  }
  return out;
}

std::string why_not_require_encryption(const ControlState& state, const MemberEncryption& members) {
  if (!members.off.empty()) {
    return state.member(*members.off.begin())->node_id +
           " does not encrypt its data; first set security.encryption.key_provider on all members";
  }
  if (members.unknown.empty()) return "";
  return "it is unknown whether " + state.member(*members.unknown.begin())->node_id +
         " encrypts its data; start it, or remove it from the cluster";
}

EncryptionRule::EncryptionRule(Host* host)
    : JobComponent(host->loop(0)),
      host_(host),
      enabled_(Ref<Instrument>::adopt(host->meter()->instrument(
          MetricKind::gauge, "grey_encryption_enabled",
          "1 if this node uses encryption at rest, otherwise 0.", "", nullptr, 0))) {
  enabled_->set(encrypts_own_data(host) ? 1 : 0);
  if (encrypts_own_data(host)) stored_ = required_since_ = load_requirement(host->files());
  apply();
}

void EncryptionRule::set_topology(const std::shared_ptr<const Topology>& topology) {
  const ControlState& state = *topology->control;
  if (requires_encryption(state)) {
    required_since_ = required_since_.value_or(state.revision);
  } else if (state.revision > required_since_.value_or(0)) {
    required_since_.reset();
  }
  apply();
  if (stored_ != required_since_ && !is_storing_) scope_.spawn(store());
}

void EncryptionRule::apply() const {
  if (const auto rule = query_interface<PeerEncryptionRule>(host_->peers())) {
    rule->require_encryption(required_since_.has_value());
  }
}

Async<> EncryptionRule::store() {
  is_storing_ = true;
  bool is_running = true;
  while (is_running && stored_ != required_since_) {
    const std::optional<uint64_t> since = required_since_;
    Status status = make_status(StatusCode::would_block);
    const auto work = [&] { status = save_requirement(host_->files(), since); };
    co_await on_worker(scope_.loop(), host_->workers(), work);
    if (status.ok()) {
      stored_ = since;
    } else {
      log_line(host_, LogLevel::warning, kRequirementPath,
               " cannot be written: ", describe(status));
      is_running = co_await scope_.sleep(kRequirementRetryNs);
    }
  }
  is_storing_ = false;
}

}  // namespace grey::kv
