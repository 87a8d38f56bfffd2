// The parsers of greyctl kv import. The input is parsed as it is, and also used to mutate valid
// files and Redis replies. The result must not depend on how the bytes are split into reads.
#include <algorithm>
#include <cstdlib>
#include <string>

#include "grey/common/text.h"
#include "import/json_records.h"
#include "import/resp_reader.h"
#include "import/utf16.h"

namespace {

using namespace greyctl;

constexpr const char* kValidInputs[] = {
    R"({"key":"a","value":"1","ttl":"1h30m"} {"key_base64":"/w==","value_base64":""})",
    R"({"items":[{"key":"a","value":"\u0000","revision":"2"}],"next":"x"})",
    R"({"header":{"revision":3},"kvs":[{"key":"YQ==","value":"MQ==","lease":7}],"count":1})",
    R"([{"key":"a","flags":1,"value":"MQ=="},{"key":"b/","flags":0,"value":null}])",
    R"([{"Key":"a","Flags":0,"Value":"MQ=="}] [{"key":"YQ==","mod_revision":2}])",
    "{\"key\":\"a\"\nx\n{\"key\":\"b\",\"value\":\"\"}\n{\n\"key\":\"c\",\"value\":\"\"\n}",
    "# title\nkey;value\na: 1\n",
    "*2\r\n$1\r\n0\r\n*1\r\n$1\r\na\r\n$-1\r\n:-2\r\n+OK\r\n-WRONGTYPE x\r\n",
};

ByteSource pieces_of(std::string_view input, size_t piece) {
  return [input, piece](char* into, size_t size) mutable {
    const size_t count = input.copy(into, std::min(size, piece));
    input.remove_prefix(count);
    return count;
  };
}

// Each byte becomes a code unit.
std::string as_utf16(std::string_view text, bool is_big_endian) {
  std::string wide = is_big_endian ? "\xFE\xFF" : "\xFF\xFE";
  for (const char c : text) wide += is_big_endian ? std::string{'\0', c} : std::string{c, '\0'};
  return wide;
}

// Everything that the parsers accept.
std::string transcript(std::string_view input, ImportFormat format, size_t piece) {
  std::string text;
  const RecordSink sink = [&text](const ImportRecord& record) {
    if (record.key.empty()) std::abort();
    text += record.position + record.key + record.value + std::to_string(record.ttl_ms);
  };
  const InvalidRecordSink skip = [&text](const std::string&) { text += "skipped"; };
  for (const InvalidRecordSink& on_invalid : {InvalidRecordSink(), skip}) {
    try {
      read_json_records(pieces_of(input, piece), format, sink, on_invalid);
    } catch (const SourceError&) {
      text += "rejected";
    }
  }
  try {
    for (RespReader reader(pieces_of(input, piece));;) {
      const RespReply reply = reader.next();
      text += reply.text + std::to_string(reply.number);
    }
  } catch (const SourceError&) {
    return text;
  }
}

void check(std::string_view input, ImportFormat format) {
  if (transcript(input, format, input.size()) != transcript(input, format, 7)) std::abort();
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  check(input, static_cast<ImportFormat>(size % (static_cast<size_t>(ImportFormat::consul) + 1)));
  for (std::string valid : kValidInputs) {
    if (size >= 2) valid.replace(data[0] % valid.size(), data[1] % 4, input.substr(2, size % 8));
    check(valid, ImportFormat::detect);
    check(as_utf16(valid, size % 2 == 0), ImportFormat::detect);
  }
  const std::string decoded = decode_if_utf16("\xFE\xFF\x01\x01" + std::string(input));
  if (decoded.find('\xFF') == decoded.npos && !grey::is_utf8(decoded)) std::abort();
  return 0;
}
