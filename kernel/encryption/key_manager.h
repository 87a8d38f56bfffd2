#ifndef GREY_KERNEL_ENCRYPTION_KEY_MANAGER_H_
#define GREY_KERNEL_ENCRYPTION_KEY_MANAGER_H_

#include <atomic>
#include <chrono>
#include <functional>
#include <mutex>
#include <string>
#include <vector>

#include "daemon/small_file.h"
#include "encryption/data_key_set.h"
#include "encryption/key_journal.h"
#include "encryption/key_uses.h"
#include "encryption/stored_ring.h"
#include "grey/host.h"

namespace greyd {

// The pointers are borrowed.
struct KeyManagerParts {
  std::string data_dir;
  std::string provider_name;
  grey::KeyProvider* provider = nullptr;
  grey::Clock* clock = nullptr;
  grey::Log* log = nullptr;
  std::function<decltype(write_small_file)> write = write_small_file;  // tests inject faults here
};

struct RestartCheck {
  std::string problem = {};             // why the node would be unable to restart
  std::string pending_master_key = {};  // the provider's first key's fingerprint, if not in use
};

// Creates, opens, heals, rotates and prunes a node's key ring. Call fetch(), then one of start(),
// load() and create() with the directory locked. After that, any thread may use data_keys(),
// key_state(), find_unused_keys() and journal(). Other calls must not overlap. Methods block; those
// that return a string return an error message, or nothing.
class KeyManager {
 public:
  explicit KeyManager(KeyManagerParts parts);

  KeyError fetch();
  // Whether the fetched keys open the directory, or can encrypt a plaintext one. Writes nothing,
  // and needs no lock.
  KeyError check();

  // Opens and heals the ring, or enables encryption if the directory, which must have a valid
  // FORMAT, is plaintext. Rotates if the master key has changed. A failed write is an error only
  // while enabling. May follow load().
  KeyError start();

  // After start(): fetches the keys and reads the ring again.
  RestartCheck check_restart();
  // How long the latest successful fetch took. Any thread.
  std::chrono::nanoseconds fetch_time() const { return fetch_time_; }

  // Opens the ring, if there is one, and changes nothing.
  KeyError load();
  // The copy that load() did not use.
  const RingCopy& other_copy() const { return stored_.other; }
  // After load() has opened a ring: rewrites that copy and marks FORMAT, if they need it.
  std::string heal();

  // Writes the first ring into a directory that has no data. The caller marks FORMAT.
  std::string create();

  // An error message if a plugin has found data under a key that the ring lacks.
  std::string missing_key_problem() const;

  grey::DataKeys* data_keys() { return &keys_; }
  // As in grey::KeyRotation.
  void key_state(grey::KeyState* out);
  grey::Status rotate_keys(bool dry_run, grey::KeyState* out, grey::ErrorText* error);

  // Finds none below feature level 6.
  UnusedKeys find_unused_keys(grey::DataKeyUser* user);
  // Removes keys that find_unused_keys() has returned from both copies of the ring. It fetches the
  // master key, and does not change it. After a failure, find_unused_keys() returns them again.
  std::string destroy_keys(std::span<const uint64_t> ids);

  KeyJournal& journal() { return journal_; }

 private:
  grey::Status fetch_masters(std::string* error);
  grey::Status rotate(bool dry_run, grey::KeyState* out, std::string* error);
  // Fetches again, because a key that the provider never repeats would lock the ring permanently.
  KeyError confirm_first_key();
  std::string next_generation_problem();
  std::string write_next_generation(const char* cause);
  std::string remove_keys(std::span<const uint64_t> ids, const SecretKey& master);
  // After a destruction that has reached only one copy.
  std::string finish_destruction(std::span<const uint64_t> ids);
  void forget_keys(std::span<const uint64_t> ids);
  std::string keep_saved_ring(const RingCopy& copy);
  // Writes the journal and both copies. `next` becomes `ring_` once one copy has it.
  std::string store(const KeyRing& next, const SecretKey& master, const char* operation,
                    const std::string& description);
  std::string mark_format();
  void activate(const KeyRing& ring);
  grey::KeyState current_state();
  void log(grey::LogLevel level, const std::string& text) const;

  const KeyManagerParts parts_;
  DataKeySet keys_;
  KeyJournal journal_{parts_.data_dir, parts_.write};
  StoredRing stored_;  // as load() found it

  std::vector<SecretKey> masters_;  // a running node erases them after each use
  bool is_first_key_confirmed_ = false;
  KeyRing ring_;            // includes the keys of failed rotations, which one copy may have
  std::string ring_bytes_;  // of the newest copy
  uint64_t stored_fingerprint_ = 0;  // of the newest copy's master key

  std::atomic<std::chrono::nanoseconds> fetch_time_{std::chrono::nanoseconds::zero()};

  std::mutex state_mutex_;
  grey::KeyState state_{};
  std::vector<uint64_t> held_ids_;  // of the latest ring that both copies had
};

}  // namespace greyd

#endif  // GREY_KERNEL_ENCRYPTION_KEY_MANAGER_H_
