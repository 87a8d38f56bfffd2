// libFuzzer target: the text of a key file, and a key command's standard error.
#include <algorithm>
#include <cstdlib>
#include <string>

#include "grey/glue/master_keys.h"
#include "grey/testkit/received_keys.h"
#include "redaction.h"

namespace {

void expect(bool held) {
  if (!held) std::abort();
}

grey::testkit::ReceivedKeys parse(std::string_view text) {
  grey::testkit::ReceivedKeys keys;
  const bool valid = grey::parse_master_keys(text, &keys).empty();
  expect(valid != keys.raw.empty() && keys.raw.size() <= grey::kMaxMasterKeys);
  return keys;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  parse(input);
  if (size < grey::kEncryptionKeyBytes) return 0;

  grey::testkit::ReceivedKeys key;
  key.on_master_key(data);
  expect(parse(key.hex[0]).raw == key.raw);

  std::string text(input.substr(grey::kEncryptionKeyBytes, 4096));
  text.insert(data[0] % (text.size() + 1), key.hex[0]);
  parse(text);
  for (const auto clean : {grey::key_command::redact_keys, grey::key_command::stderr_excerpt}) {
    const std::string line = clean(text);
    expect(line.size() < 320 && line.find(key.hex[0].substr(20, 20)) == std::string::npos);
    expect(std::all_of(line.begin(), line.end(), [](char c) { return c >= ' ' && c <= '~'; }));
  }
  return 0;
}
