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

// Creates, opens, heals and rotates a node's key ring. Call fetch(), then one of start(), load()
// and create() with the directory locked. After that, any thread may use data_keys() and
// key_state(). Other calls must not overlap. Methods block; those that return a string return an
// error message, or nothing.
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

 private:
  grey::Status fetch_masters(std::string* error);
  grey::Status rotate(bool dry_run, grey::KeyState* out, std::string* error);
  // Fetches again, because a key that the provider never repeats would lock the ring permanently.
  KeyError confirm_first_key();
  std::string next_generation_problem();
  std::string write_next_generation();
  std::string mark_format();
  void activate(const KeyRing& ring);
  grey::KeyState current_state();
  void log(grey::LogLevel level, const std::string& text) const;

  const KeyManagerParts parts_;
  DataKeySet keys_;
  StoredRing stored_;  // as load() found it

  std::vector<SecretKey> masters_;  // a running node erases them after each use
  bool is_first_key_confirmed_ = false;
  KeyRing ring_;  // includes the keys of failed rotations, which one copy may have

  std::atomic<std::chrono::nanoseconds> fetch_time_{std::chrono::nanoseconds::zero()};

  std::mutex state_mutex_;
  grey::KeyState state_{};
};

}  // namespace greyd

#endif  // GREY_KERNEL_ENCRYPTION_KEY_MANAGER_H_
