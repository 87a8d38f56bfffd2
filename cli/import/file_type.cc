#include "import/file_type.h"

#include <algorithm>
#include <utility>

namespace greyctl {
namespace {

using namespace std::string_view_literals;

struct FileSignature {
  std::string_view bytes;
  const char* type;
  const char* advice;
  size_t offset = 0;
};

constexpr char kExtractAdvice[] = "extract the file to import first";
constexpr char kDecryptAdvice[] = "decrypt it first";
constexpr char kUtf32Advice[] = "convert it with iconv -f UTF-32 -t UTF-8";
constexpr char kRedisAdvice[] =
    "load it into a redis-server, and import that server's URL, such as redis://127.0.0.1:6379";
constexpr char kConvertAdvice[] =
    R"(convert it to JSON Lines, with one object like {"key":"a","value":"1"} per line)";

constexpr FileSignature kFileSignatures[] = {
    {"\x1F\x8B", "compressed with gzip",
     "decompress it with gunzip first. If it is a Consul snapshot, import the output of "
     "consul kv export instead"},
    {"\x28\xB5\x2F\xFD", "compressed with zstd", "decompress it with unzstd first"},
    {"\xFD\x37zXZ", "compressed with xz", "decompress it with unxz first"},
    {"1AY&SY", "compressed with bzip2", "decompress it with bunzip2 first", 4},
    {"\x04\x22\x4D\x18", "compressed with lz4", "decompress it with unlz4 first"},
    {"PK\x03\x04", "a zip archive or a spreadsheet",
     "extract the file to import with unzip, or convert the spreadsheet to JSON Lines"},
    {"7z\xBC\xAF", "a 7z archive", kExtractAdvice},
    {"ustar\0"sv, "a tar archive", kExtractAdvice, 257},
    {"ustar  \0"sv, "a tar archive", kExtractAdvice, 257},
    {"REDIS0", "a Redis RDB file", kRedisAdvice},
    {"VALKEY0", "a Valkey RDB file", kRedisAdvice},
    {"*2\r\n$6\r\nSELECT", "a Redis append-only file (AOF)", kRedisAdvice},
    {"\xED\xDA\x0C\xED", "an etcd snapshot or another bbolt database",
     "for etcd clients, use greyctl etcd keyspace restore. For ordinary keys, restore it with "
     "etcdutl snapshot restore, start etcd, and import the output of "
     "etcdctl get '' --prefix -w json",
     16},
    {"SQLite format 3", "an SQLite database", kConvertAdvice},
    {"age-encryption.org/", "encrypted with age", kDecryptAdvice},
    {"-----BEGIN AGE", "encrypted with age", kDecryptAdvice},
    {"-----BEGIN PGP MESSAGE", "encrypted with PGP", kDecryptAdvice},
    {"Salted__", "encrypted with openssl", kDecryptAdvice},
    {"\xFF\xFE\0\0"sv, "UTF-32 text", kUtf32Advice},
    {"\0\0\xFE\xFF"sv, "UTF-32 text", kUtf32Advice},
    {"GREYSNAP", "a Grey backup", "omit --format"},
};

constexpr std::string_view kBlanks = " \t\r\n";

std::string_view without_leading_blanks(std::string_view text) {
  return text.substr(std::min(text.find_first_not_of(kBlanks), text.size()));
}

// JSON Lines with a bad first line are left to the parser, which names the line.
bool has_json_line(std::string_view text) {
  for (size_t at = text.find('\n'); at != text.npos; at = text.find('\n', at + 1)) {
    if (without_leading_blanks(text.substr(at)).starts_with(R"({"key)")) return true;
  }
  return false;
}

// Judges by the first separator of the first line that is not a comment.
const char* text_type(std::string_view text) {
  while (text.starts_with('#')) {
    text = without_leading_blanks(text.substr(std::min(text.find('\n'), text.size())));
  }
  if (text.starts_with('<')) return "HTML or XML";
  if (text.starts_with("---") || text.starts_with("- ")) return "YAML";
  const std::string_view line = text.substr(0, text.find_first_of("\r\n"));
  const size_t separator = line.find_first_of(",;\t=");
  if (line.find(": ") < separator || (separator == line.npos && line.ends_with(':'))) return "YAML";
  if (separator == line.npos) return nullptr;
  if (line[separator] == '=') return "a properties or .env file";
  return line[separator] == '\t' ? "TSV" : "CSV";
}

}  // namespace

std::string peek_bytes(ByteSource* source, size_t count) {
  std::string head(count, '\0');
  size_t size = 0;
  bool has_ended = false;
  while (size < count && !has_ended) {
    const size_t got = (*source)(head.data() + size, count - size);
    has_ended = got == 0;
    size += got;
  }
  head.resize(size);
  *source = [head, has_ended, rest = std::move(*source)](char* into, size_t most) mutable {
    if (head.empty() && !has_ended) return rest(into, most);
    const size_t copied = head.copy(into, most);
    head.erase(0, copied);
    return copied;
  };
  return head;
}

bool is_backup_head(std::string_view head) {
  constexpr std::string_view kMagic = "GREYSNAP";
  return !head.empty() && kMagic.starts_with(head.substr(0, kMagic.size()));
}

void reject_foreign_file(std::string_view head) {
  for (const FileSignature& signature : kFileSignatures) {
    if (head.substr(std::min(signature.offset, head.size())).starts_with(signature.bytes)) {
      throw FileError(std::string("is ") + signature.type + "; " + signature.advice);
    }
  }
  if (head.starts_with(kUtf8Bom)) head.remove_prefix(kUtf8Bom.size());
  head = without_leading_blanks(head);
  if (head.empty() || head[0] == '{' || head[0] == '[' || has_json_line(head)) return;
  if (head.find('\0') != head.npos) {
    throw FileError("is a binary file, but not a Grey backup; see 'greyctl kv import --help'");
  }
  if (head.starts_with("```") || head.starts_with("//") || head.starts_with("/*")) {
    throw FileError("begins with a comment or a Markdown fence, which JSON does not allow");
  }
  if (const char* type = text_type(head)) {
    throw FileError(std::string("looks like ") + type + "; " + kConvertAdvice);
  }
  throw FileError(std::string("is not JSON; if it is from etcdctl, add -w json, or else ") +
                  kConvertAdvice);
}

}  // namespace greyctl
