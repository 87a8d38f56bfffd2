#include "repository/repository.h"

#include <algorithm>

#include "clock.h"
#include "encoding.h"
#include "repository/digest.h"
#include "repository/in_order.h"

namespace greyctl::backups {

Repository::Repository(std::shared_ptr<ObjectStore> store, Envelope envelope, IfAbsent if_absent)
    : store_(std::move(store)), envelope_(std::move(envelope)) {
  auto text = store_->get(kDescriptorName);
  if (!text && if_absent == IfAbsent::create) {
    create();
    // Another agent may have created it at the same time.
    text = store_->get(kDescriptorName);
  }
  if (!text && (if_absent != IfAbsent::read || newest_backups().empty())) {
    throw Failure(kFailed, escape_for_display(location()) +
                               " is not a backup repository: it has no " + kDescriptorName +
                               ". 'greyctl backup run' creates one");
  }
  const auto descriptor = parse_descriptor(text.value_or(""));
  if (descriptor && descriptor->format != kRepositoryFormat) {
    throw Failure(kFailed, "the repository " + escape_for_display(location()) + " has format " +
                               std::to_string(descriptor->format) +
                               "; use a newer greyctl. If none wrote it, delete the corrupt " +
                               kDescriptorName);
  }
  if (descriptor) {
    envelope_.select_secret([&descriptor](const Envelope& candidate) {
      return candidate.encrypts() && candidate.key_check(descriptor->id) == descriptor->key_check;
    });
    const std::string mismatch = key_mismatch(*descriptor);
    if (mismatch.empty()) {
      id_ = descriptor->id;
      return;
    }
    // The descriptor has no checksum, but a key that opens a backup is the right one.
    if (!select_key_of_backups()) throw Failure(kFailed, mismatch);
  } else if (is_encrypted()) {
    select_key_of_backups();
  }
  problem_ = std::string("the repository's ") + kDescriptorName +
             (text ? " is corrupt; delete it, and" : " is missing;") +
             " 'greyctl backup run' writes a new one";
  if (if_absent != IfAbsent::read) throw Failure(kFailed, problem_);
}

// More than one, in case the newest is corrupt.
std::vector<std::string> Repository::newest_backups() const {
  std::vector<std::string> names;
  store_->list("full/", "", [&names](std::string_view name) {
    if (parse_full_name(name)) names.emplace_back(name);
  });
  std::ranges::sort(names, std::greater());
  names.resize(std::min<size_t>(names.size(), 3));
  return names;
}

// False if no reading of the key file opens a backup.
bool Repository::select_key_of_backups() {
  for (const std::string& name : newest_backups()) {
    const std::string object = store_->get(name).value_or("");
    const auto opens = [&](const Envelope& envelope) {
      try {
        envelope.unwrap(name, object);
      } catch (const CorruptObject&) {
        return false;
      }
      return true;
    };
    if (envelope_.select_secret(opens)) return true;
  }
  return false;
}

void Repository::create() {
  // If only the descriptor was lost, the new one must match the key of the existing backups.
  const std::vector<std::string> existing = newest_backups();
  if (!existing.empty() && !select_key_of_backups()) get(existing.front());
  Descriptor descriptor;
  descriptor.id = hex_of(random_bytes(16));
  if (is_encrypted()) descriptor.key_check = envelope_.key_check(descriptor.id);
  store_->put(kDescriptorName, encode(descriptor));
}

// Empty if the descriptor has this key, or both have none.
std::string Repository::key_mismatch(const Descriptor& descriptor) const {
  if (descriptor.key_check == (is_encrypted() ? envelope_.key_check(descriptor.id) : "")) return "";
  const std::string subject = "the repository " + escape_for_display(location());
  if (descriptor.key_check.empty()) {
    return subject +
           " is not encrypted; omit --encryption-key-file, or use a new location for encrypted "
           "backups";
  }
  if (!is_encrypted()) return subject + " is encrypted; pass its key with --encryption-key-file";
  return "wrong encryption key for " + subject;
}

bool Repository::is_current() const {
  const auto descriptor = parse_descriptor(store_->get(kDescriptorName).value_or(""));
  return descriptor && descriptor->id == id_;
}

void Repository::check_writable() const {
  const std::string name = partial_name({now_ms(), random_id()});
  put(name, "");
  try {
    store_->remove(name);
  } catch (const Failure&) {
    return;  // The store may forbid deletes. Pruning reports that.
  }
}

void Repository::put(const std::string& name, std::string_view payload) const {
  store_->put(name, envelope_.wrap(name, payload));
}

std::string Repository::get(const std::string& name) const {
  auto object = store_->get(name);
  if (!object) throw CorruptObject(name, "is missing");
  return envelope_.unwrap(name, std::move(*object));
}

Manifest Repository::manifest(const std::string& name) const {
  auto parsed = parse_manifest(get(name));
  if (!parsed) throw CorruptObject(name, "is corrupt: invalid manifest");
  return std::move(*parsed);
}

void Repository::read_stream(const std::string& cluster, const Stamp& stamp,
                             const Manifest& manifest, const StreamWriter& write) const {
  constexpr size_t kPiecesAhead = 4;
  Sha256 hash;
  const auto name_of_piece = [&](size_t number) {
    return object_name(Piece{cluster, stamp, number});
  };
  const auto use = [&](size_t, const std::string& bytes) {
    hash.add(bytes);
    if (!bytes.empty()) write(bytes);
  };
  load_in_order(
      manifest.pieces, kPiecesAhead, [&](size_t number) { return get(name_of_piece(number)); },
      use);
  use(manifest.pieces, manifest.tail);
  if (hex_of(hash.finish()) != manifest.sha256) {
    throw CorruptObject(name_of_piece(0), "begins a backup that does not match its manifest");
  }
}

}  // namespace greyctl::backups
