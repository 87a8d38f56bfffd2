#include "repository/repository.h"

#include "encoding.h"
#include "repository/digest.h"
#include "repository/in_order.h"

namespace greyctl::backups {
namespace {

constexpr char kDescriptorName[] = "grey-repository.json";

}  // namespace

Repository::Repository(std::shared_ptr<ObjectStore> store, Envelope envelope, IfAbsent if_absent)
    : store_(std::move(store)), envelope_(std::move(envelope)) {
  auto text = store_->get(kDescriptorName);
  if (!text && if_absent == IfAbsent::create) {
    create();
    // Another agent may have created it at the same time.
    text = store_->get(kDescriptorName);
  }
  if (!text) {
    throw Failure(kFailed, escape_for_display(location()) +
                               " is not a backup repository: it has no " + kDescriptorName +
                               ". 'greyctl backup run' creates one");
  }
  const auto descriptor = parse_descriptor(*text);
  if (!descriptor) {
    throw CorruptObject(kDescriptorName,
                        "is corrupt; delete it, and 'greyctl backup run' writes a new one");
  }
  if (descriptor->format != kRepositoryFormat) {
    throw Failure(kFailed, "the repository " + escape_for_display(location()) + " has format " +
                               std::to_string(descriptor->format) + "; use a newer greyctl");
  }
  check_key(*descriptor);
  id_ = descriptor->id;
}

void Repository::create() const {
  // If only the descriptor was lost, the new one must match the key of the existing backups.
  std::string existing;
  store_->list("full/", "", [&existing](std::string_view name) {
    if (parse_full_name(name) && name > existing) existing = name;
  });
  if (!existing.empty()) get(existing);
  Descriptor descriptor;
  descriptor.id = hex_of(random_bytes(16));
  if (is_encrypted()) descriptor.key_check = envelope_.key_check(descriptor.id);
  store_->put(kDescriptorName, encode(descriptor));
}

void Repository::check_key(const Descriptor& descriptor) const {
  const std::string subject = "the repository " + escape_for_display(location());
  if (descriptor.key_check.empty()) {
    if (!is_encrypted()) return;
    throw Failure(kFailed, subject +
                               " is not encrypted; omit --encryption-key-file, or use a new "
                               "location for encrypted backups");
  }
  if (!is_encrypted()) {
    throw Failure(kFailed, subject + " is encrypted; pass its key with --encryption-key-file");
  }
  if (descriptor.key_check != envelope_.key_check(descriptor.id)) {
    throw Failure(kFailed, "wrong encryption key for " + subject);
  }
}

bool Repository::is_current() const {
  const auto descriptor = parse_descriptor(store_->get(kDescriptorName).value_or(""));
  return descriptor && descriptor->id == id_;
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
