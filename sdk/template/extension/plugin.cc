// A change feed. It appends a line for each change to DATA_DIR/my_plugin/changes.log:
//   put REVISION KEY VALUE        delete REVISION KEY        expired REVISION KEY
//   reset                         synced
// One node runs it at a time. After a failover, another continues in its own file, and may repeat
// the latest changes. With access control, it needs to read the prefix:
//   greyctl access grant plugin:my_plugin --role ROLE
#include <string>
#include <string_view>
#include <vector>

#include "grey/glue/change_feed.h"

namespace {

using grey::KeyChange;

constexpr char kDirectory[] = "my_plugin";
constexpr char kFile[] = "my_plugin/changes.log";

// Keys and values are arbitrary bytes.
std::string percent_encoded(std::string_view bytes) {
  constexpr std::string_view kDigits = "0123456789ABCDEF";
  std::string text;
  for (const unsigned char c : bytes) {
    if (c > ' ' && c < 0x7f && c != '%') {
      text += static_cast<char>(c);
    } else {
      text += {'%', kDigits[c / 16], kDigits[c % 16]};
    }
  }
  return text;
}

std::string line_of(const KeyChange& change) {
  const std::string subject = std::to_string(change.revision) + ' ' + percent_encoded(change.key);
  switch (change.type) {
    case KeyChange::Type::put:
      return "put " + subject + ' ' + percent_encoded(change.value) + '\n';
    case KeyChange::Type::erase:
      return "delete " + subject + '\n';
    case KeyChange::Type::expired:
      return "expired " + subject + '\n';
    case KeyChange::Type::reset:
      return "reset\n";
    case KeyChange::Type::synced:
      break;
  }
  return "synced\n";
}

grey::Status append_durably(grey::Files* files, std::string lines) {
  grey::File* opened = nullptr;
  grey::Status status = files->make_directory(kDirectory);
  if (status.ok()) status = files->open(kFile, grey::kFileCreate, &opened);
  const auto file = grey::Ref<grey::File>::adopt(opened);
  uint64_t size = 0;
  if (status.ok()) status = file->size(&size);
  // A crash or a full disk can leave half a line.
  uint8_t last = '\n';
  uint64_t got = 0;
  if (status.ok() && size != 0) status = file->read(size - 1, &last, 1, &got);
  if (last != '\n') lines.insert(0, " incomplete\n");
  if (status.ok()) status = file->write(size, grey::view_of(lines));
  if (status.ok()) status = file->sync();
  if (status.ok() && size == 0) status = files->sync_directory(kDirectory);
  if (status.ok() && size == 0) status = files->sync_directory(".");
  return status;
}

class Feed final : public grey::ChangeFeedPlugin {
 public:
  using ChangeFeedPlugin::ChangeFeedPlugin;

 private:
  // Replace this with a request to your queue or database. It runs on a worker thread and may
  // block, but needs a timeout. It returns "" once the changes are safe, or else the reason.
  std::string deliver(const std::vector<KeyChange>& changes) override {
    std::string lines;
    for (const KeyChange& change : changes) lines += line_of(change);
    const grey::Status status = append_durably(host()->files(), lines);
    return status.ok() ? "" : std::string("cannot write ") + kFile + ": " + describe(status);
  }
};

}  // namespace

GREY_PLUGIN_DESCRIPTOR({.name = "my_plugin",
                        .version = "1.0.0",
                        .license = "Apache-2.0",
                        .summary = "Writes the changes of a key prefix to a file",
                        .kind = "extension",
                        .needs = {"grey.kv/1"},
                        .options = {{.name = "prefix",
                                     .type = "text public",
                                     .documentation = "The keys to follow. Default: all."}}});

grey::Plugin* grey_plugin_create(grey::Host* host, grey::ErrorText* /*error*/) {
  return new Feed(host, grey_plugin_descriptor.name);
}
