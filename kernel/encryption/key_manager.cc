#include "encryption/key_manager.h"

#include <algorithm>
#include <cinttypes>
#include <cstdio>
#include <ctime>
#include <iterator>
#include <utility>

#include "daemon/data_dir.h"
#include "daemon/space_reserve.h"
#include "encryption/quarantine_usage.h"
#include "grey/glue/bytes.h"
#include "grey/glue/sized.h"
#include "grey/glue/status.h"

namespace greyd {
namespace {

constexpr mode_t kKeyRingMode = 0600;
constexpr uint32_t kKeyDestructionLevel = 6;  // the feature level
constexpr size_t kKeysPerDestruction = 16;    // so that their ids fit into one audit event
constexpr size_t kMaxDestroyedKeys = 16 * kKeysPerDestruction;  // per call

struct MasterKeyList final : grey::MasterKeyReceiver {
  std::vector<SecretKey> keys;

  void on_master_key(const uint8_t* key) noexcept override {
    // One surplus key is enough to detect that there are too many.
    if (keys.size() <= grey::kMaxMasterKeys) keys.emplace_back(key);
  }
};

void set_master_key(grey::KeyState* state, uint64_t fingerprint) {
  std::snprintf(state->master_key, sizeof(state->master_key), "%s",
                fingerprint_text(fingerprint).c_str());
}

std::string key_id_text(uint64_t id) {
  char text[17];
  std::snprintf(text, sizeof(text), "%016" PRIx64, id);
  return text;
}

std::string key_change_time(uint64_t unix_ms) {
  const auto seconds = static_cast<std::time_t>(unix_ms / 1000);
  std::tm utc{};
  ::gmtime_r(&seconds, &utc);
  char text[32];
  return {text, std::strftime(text, sizeof(text), "%Y-%m-%dT%H:%M:%SZ", &utc)};
}

}  // namespace

KeyManager::KeyManager(KeyManagerParts parts) : parts_(std::move(parts)) {
  parts_.provider_name.copy(state_.provider, sizeof(state_.provider) - 1);
}

KeyError KeyManager::fetch() {
  std::string error;
  const grey::Status status = fetch_masters(&error);
  if (status.ok()) return {};
  const StoredRing stored = read_stored_ring(parts_.data_dir, {});
  if (stored.newest.intact()) {
    error += ". " + parts_.data_dir + " needs the master key with fingerprint " +
             fingerprint_text(stored.newest.ring.master_fingerprint) +
             ": make it available and try again";
  }
  return {KeyError::Cause::transient, error, status.code == grey::StatusCode::invalid_argument};
}

grey::Status KeyManager::fetch_masters(std::string* error) {
  MasterKeyList list;
  grey::ErrorText text = grey::empty_error_text();
  const uint64_t began_ns = parts_.clock->monotonic_ns();
  grey::Status status = parts_.provider->fetch_keys(&list, &text);
  text.text[sizeof(text.text) - 1] = '\0';
  if (status.ok() && (list.keys.empty() || list.keys.size() > grey::kMaxMasterKeys)) {
    status =
        grey::make_status(grey::StatusCode::invalid_argument,
                          list.keys.empty() ? "it returned no key" : "it returned too many keys");
  }
  if (status.ok()) {
    masters_ = std::move(list.keys);
    is_first_key_confirmed_ = masters_.front().fingerprint() == ring_.master_fingerprint;
    fetch_time_ = std::chrono::nanoseconds(parts_.clock->monotonic_ns() - began_ns);
  } else {
    *error = "cannot get the master key from the key provider \"" + parts_.provider_name +
             "\": " + (text.text[0] != '\0' ? std::string(text.text) : grey::describe(status));
  }
  return status;
}

KeyError KeyManager::confirm_first_key() {
  if (is_first_key_confirmed_) return {};
  if (masters_.front().bytes == SecretKey().bytes) {
    return {KeyError::Cause::transient,
            "the key provider \"" + parts_.provider_name +
                "\" returned a master key that is all zeros: create a random one with "
                "openssl rand -hex 32",
            /*is_malformed=*/true};
  }
  const uint64_t first = masters_.front().fingerprint();
  if (KeyError error = fetch()) return error;
  const uint64_t second = masters_.front().fingerprint();
  is_first_key_confirmed_ = first == second;
  if (is_first_key_confirmed_) return {};
  return {KeyError::Cause::transient,
          "the key provider \"" + parts_.provider_name +
              "\" returned different master keys on two calls (" + fingerprint_text(first) +
              ", then " + fingerprint_text(second) + "): make it return a stored key",
          /*is_malformed=*/true};
}

KeyError KeyManager::check() {
  const StoredRing stored = read_stored_ring(parts_.data_dir, masters_);
  return stored.encrypted ? stored.error : confirm_first_key();
}

KeyError KeyManager::load() {
  stored_ = read_stored_ring(parts_.data_dir, masters_);
  if (stored_.error || !stored_.encrypted) return stored_.error;
  ring_ = stored_.newest.ring;
  ring_bytes_ = stored_.newest.bytes;
  stored_fingerprint_ = ring_.master_fingerprint;
  for (size_t i = 0; i < ring_.ids.size(); ++i) keys_.add(ring_.ids[i], ring_.keys[i]);
  // A key that only one of two intact copies has must wait for heal().
  const RingCopy& other = stored_.other;
  activate(other.intact() && ring_.contains(other.ring.ids.back()) ? other.ring : ring_);
  return {};
}

KeyError KeyManager::start() {
  const SmallFile format = read_small_file(parts_.data_dir + "/" + kFormatName, kMaxFormatBytes);
  if (std::string problem; !is_valid_format(format.content, &problem)) {
    return {KeyError::Cause::data, parts_.data_dir + "/" + kFormatName + " " + problem};
  }
  if (KeyError error = load()) return error;
  if (const std::string problem = journal_.load(ring_.generation); !problem.empty()) {
    log(grey::LogLevel::warning, "key changes may be missing from the audit log: " + problem);
  }
  const bool enabling = !is_encrypted_format(format.content);
  if (enabling) SpaceReserve(parts_.data_dir).use_for_start();
  std::string error = stored_.encrypted ? heal() : create();
  // FORMAT comes last, so a marked directory without a ring has always lost it.
  if (error.empty() && !stored_.encrypted) error = mark_format();
  if (!error.empty() && enabling) {
    return {KeyError::Cause::transient, "cannot enable encryption at rest: " + error};
  }
  if (error.empty() && ring_.master_fingerprint != masters_.front().fingerprint()) {
    log(grey::LogLevel::warning,
        "the provider's first key has changed; rotating the master key from " +
            fingerprint_text(ring_.master_fingerprint) + " to " +
            fingerprint_text(masters_.front().fingerprint()));
    error = write_next_generation("at a start");
  }
  masters_.clear();
  if (!error.empty()) {
    log(grey::LogLevel::warning,
        "cannot update the key ring: " + error +
            "; keep all master keys until greyctl encryption rotate succeeds");
  }
  log(grey::LogLevel::info,
      std::string("encryption at rest is enabled; master key fingerprint ") + state_.master_key);
  return {};
}

RestartCheck KeyManager::check_restart() {
  RestartCheck result;
  if (!fetch_masters(&result.problem).ok()) return result;
  const StoredRing stored = read_stored_ring(parts_.data_dir, masters_);
  const std::string first = fingerprint_text(masters_.front().fingerprint());
  masters_.clear();
  const KeyRing& ring = stored.newest.ring;
  // The advice in `stored.error` is for a stopped node, which no longer has the keys in memory.
  if (stored.error.cause == KeyError::Cause::configuration) {
    result.problem = "the key provider no longer returns the master key " +
                     fingerprint_text(ring.master_fingerprint);
  } else if (!stored.newest.problem.empty() && !stored.other.problem.empty()) {
    result.problem = stored.newest.name + " " + stored.newest.problem + " and " +
                     stored.other.name + " " + stored.other.problem;
  } else if (stored.error || !ring.contains(keys_.active_key())) {
    result.problem = "the key ring on disk was replaced by an older or foreign one";
  } else if (first != current_state().master_key) {
    result.pending_master_key = first;
  }
  return result;
}

std::string KeyManager::heal() {
  RingCopy& copy = stored_.other;
  if (!copy.problem.empty()) {
    log(grey::LogLevel::warning, parts_.data_dir + "/" + copy.name + " " + copy.problem +
                                     "; restoring it from " + stored_.newest.name);
    std::string error = keep_saved_ring(copy);
    if (error.empty()) {
      error = parts_.write(parts_.data_dir, copy.name, stored_.newest.bytes, kKeyRingMode);
    }
    if (!error.empty()) return error;
    copy.problem.clear();
    activate(ring_);
  }
  return mark_format();
}

// An interrupted change leaves the other copy one generation behind. An older one was probably put
// back by an operator, and may be the last copy of a destroyed key.
std::string KeyManager::keep_saved_ring(const RingCopy& copy) {
  const auto is_held = [this](uint64_t id) { return ring_.contains(id); };
  if (copy.ring.generation + 1 >= ring_.generation || std::ranges::all_of(copy.ring.ids, is_held)) {
    return {};
  }
  const std::string name = kKeyRingName + (".generation-" + std::to_string(copy.ring.generation));
  log(grey::LogLevel::warning, copy.name + " has destroyed data keys; keeping it as " + name);
  return parts_.write(parts_.data_dir, name, copy.bytes, kKeyRingMode);
}

std::string KeyManager::create() {
  if (read_stored_ring(parts_.data_dir, {}).encrypted) {
    return "cannot create a key ring: " + parts_.data_dir + " is already encrypted";
  }
  return write_next_generation("");
}

std::string KeyManager::mark_format() {
  const std::string path = parts_.data_dir + "/" + kFormatName;
  const SmallFile format = read_small_file(path, kMaxFormatBytes);
  if (!format.error.empty()) return format.error;
  if (std::string problem; !is_valid_format(format.content, &problem)) return path + " " + problem;
  if (is_encrypted_format(format.content)) return {};
  return parts_.write(parts_.data_dir, kFormatName, encrypted_format(format.content),
                      kSmallFileMode);
}

std::string KeyManager::next_generation_problem() {
  if (ring_.ids.size() >= kMaxDataKeys) {
    return "the key ring is full: run greyctl encryption rewrite, which lets the node destroy its "
           "old data keys";
  }
  return confirm_first_key().message;
}

std::string KeyManager::write_next_generation(const char* cause) {
  if (std::string problem = next_generation_problem(); !problem.empty()) return problem;
  ring_.add_random_key();
  ring_.rotated_at_ms = parts_.clock->wall_ms();
  ring_.master_fingerprint = masters_.front().fingerprint();
  const bool is_first = stored_fingerprint_ == 0;
  std::string description = "master key " + fingerprint_text(ring_.master_fingerprint);
  if (!is_first) {
    description += stored_fingerprint_ == ring_.master_fingerprint
                       ? " (unchanged)"
                       : " (previously " + fingerprint_text(stored_fingerprint_) + ")";
  }
  description += ", new data key " + key_id_text(ring_.ids.back());
  if (!is_first) description += std::string(", ") + cause;
  std::string error = store(ring_, masters_.front(), is_first ? "enable" : "rotate", description);
  if (!error.empty()) return error;
  keys_.add(ring_.ids.back(), ring_.keys.back());
  activate(ring_);
  log(grey::LogLevel::info, "a new data key is active; the key ring has generation " +
                                std::to_string(ring_.generation) + " and master key fingerprint " +
                                fingerprint_text(ring_.master_fingerprint));
  return {};
}

std::string KeyManager::store(const KeyRing& next, const SecretKey& master, const char* operation,
                              const std::string& description) {
  const std::string bytes = encode_key_ring(next, master);
  std::string error = journal_.begin(
      {next.generation, operation, description + ", " + key_change_time(parts_.clock->wall_ms())});
  if (error.empty()) error = parts_.write(parts_.data_dir, kKeyRingName, bytes, kKeyRingMode);
  // A write can also fail after its rename.
  const bool has_taken_effect =
      error.empty() ||
      read_small_file(parts_.data_dir + "/" + kKeyRingName, kMaxKeyRingBytes).content == bytes;
  journal_.end(has_taken_effect);
  if (has_taken_effect) {
    if (&next != &ring_) ring_ = next;
    ring_bytes_ = bytes;
    stored_fingerprint_ = next.master_fingerprint;
  }
  if (error.empty()) error = parts_.write(parts_.data_dir, kKeyRingCopyName, bytes, kKeyRingMode);
  return error;
}

UnusedKeys KeyManager::find_unused_keys(grey::DataKeyUser* user) {
  const auto held_ids = [this] {
    const std::lock_guard lock(state_mutex_);
    return held_ids_;
  };
  if (held_ids().size() < 2) return {};
  const SmallFile format = read_small_file(parts_.data_dir + "/" + kFormatName, kMaxFormatBytes);
  uint32_t level = 0;
  if (std::string problem; !read_level(format.content, &level, &problem)) {
    return {.reason = format.error.empty() ? kFormatName + (" " + problem) : format.error};
  }
  if (level < kKeyDestructionLevel) {
    return {.reason = "their destruction needs feature level 6; run greyctl cluster finalize"};
  }
  // A rotation during the visit must not expose a key whose latest files the visit has missed.
  const uint64_t active_key = keys_.active_key();
  KeyUses uses;
  if (const grey::Status status = user->visit_key_uses(&uses); !status.ok()) {
    return {.reason = "cannot examine the files: " + grey::describe(status)};
  }
  return uses.unused(held_ids(), active_key, keys_.purposes());
}

std::string KeyManager::destroy_keys(std::span<const uint64_t> ids) {
  if (ring_.ids.back() != keys_.active_key() || ring_.master_fingerprint != stored_fingerprint_) {
    return "a rotation is unfinished; run greyctl encryption rotate";
  }
  std::string error;
  const auto is_held = [this](uint64_t id) { return ring_.contains(id); };
  if (!std::ranges::all_of(ids, is_held)) {
    error = finish_destruction(ids);
    if (!error.empty() || std::ranges::none_of(ids, is_held)) return error;
  }
  std::vector<uint64_t> remaining;
  std::ranges::copy_if(ids, std::back_inserter(remaining), is_held);
  ids = remaining;
  if (!fetch_masters(&error).ok()) return error;
  const std::vector<SecretKey> masters = std::exchange(masters_, {});
  const auto master = std::ranges::find(masters, stored_fingerprint_, &SecretKey::fingerprint);
  if (master == masters.end()) {
    return "the key provider no longer returns the master key " +
           fingerprint_text(stored_fingerprint_);
  }
  ids = ids.first(std::min(ids.size(), kMaxDestroyedKeys));
  for (size_t at = 0; at < ids.size() && error.empty(); at += kKeysPerDestruction) {
    error = remove_keys(ids.subspan(at, std::min(kKeysPerDestruction, ids.size() - at)), *master);
  }
  return error;
}

std::string KeyManager::remove_keys(std::span<const uint64_t> ids, const SecretKey& master) {
  KeyRing next = ring_;
  next.remove_keys(ids);
  std::string description = "destroyed data keys";
  for (const uint64_t id : ids) description += " " + key_id_text(id);
  description += ", master key " + fingerprint_text(stored_fingerprint_);
  std::string error = store(next, master, "destroy", description);
  if (!error.empty()) return error;
  forget_keys(ids);
  log(grey::LogLevel::info, description);
  return {};
}

// The journal already has the change, so this writes no new generation.
std::string KeyManager::finish_destruction(std::span<const uint64_t> ids) {
  std::string error = parts_.write(parts_.data_dir, kKeyRingName, ring_bytes_, kKeyRingMode);
  if (error.empty())
    error = parts_.write(parts_.data_dir, kKeyRingCopyName, ring_bytes_, kKeyRingMode);
  if (error.empty()) forget_keys(ids);
  return error;
}

void KeyManager::forget_keys(std::span<const uint64_t> ids) {
  for (const uint64_t id : ids) {
    if (!ring_.contains(id)) keys_.erase(id);
  }
  activate(ring_);
}

void KeyManager::activate(const KeyRing& ring) {
  const std::lock_guard lock(state_mutex_);
  keys_.activate(ring.ids.back());
  held_ids_ = ring.ids;
  state_.data_keys = static_cast<uint32_t>(ring.ids.size());
  state_.active_since_unix_ms = ring.rotated_at_ms;
  set_master_key(&state_, ring.master_fingerprint);
}

std::string KeyManager::missing_key_problem() const {
  if (!keys_.missed_a_key()) return {};
  return parts_.data_dir +
         " has data under a data key that is not in its key ring: restore the keyring that "
         "belongs to these files, as both keyring and keyring.copy, or move away files that are "
         "outdated or came from another node";
}

grey::KeyState KeyManager::current_state() {
  std::unique_lock lock(state_mutex_);
  grey::KeyState state = state_;
  state.active_key = keys_.active_key();
  lock.unlock();
  state.quarantine_bytes = quarantine_bytes(parts_.data_dir);
  return state;
}

void KeyManager::key_state(grey::KeyState* out) {
  grey::fill_struct(out, current_state());
}

grey::Status KeyManager::rotate_keys(bool dry_run, grey::KeyState* out, grey::ErrorText* error) {
  std::string problem;
  const grey::Status status = rotate(dry_run, out, &problem);
  masters_.clear();
  if (!status.ok()) {
    log(grey::LogLevel::warning, "key rotation failed: " + problem);
    grey::set_error(error, problem);
  }
  return status;
}

grey::Status KeyManager::rotate(bool dry_run, grey::KeyState* out, std::string* error) {
  if (const grey::Status status = fetch_masters(error); !status.ok()) return status;
  *error = dry_run ? next_generation_problem() : write_next_generation("on request");
  if (!error->empty()) {
    *error += "; keep both the old and the new master key until a rotation succeeds";
    return grey::make_status(grey::StatusCode::io_error, "cannot write the key ring");
  }
  grey::KeyState state = current_state();
  set_master_key(&state, masters_.front().fingerprint());
  grey::fill_struct(out, state);
  return grey::ok_status();
}

void KeyManager::log(grey::LogLevel level, const std::string& text) const {
  parts_.log->write(level, grey::view_of(text));
}

}  // namespace greyd
