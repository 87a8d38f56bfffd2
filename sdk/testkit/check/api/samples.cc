#include "samples.h"

#include <algorithm>
#include <charconv>
#include <filesystem>
#include <fstream>
#include <map>
#include <optional>

#include "grey/common/elf_reader.h"
#include "grey/glue/api_samples.h"

namespace grey::testkit::api {
namespace {

struct SizeFormat {
  std::string_view suffix;
  size_t bytes;
};
constexpr SizeFormat kSizeFormats[] = {{":u8", 1},   {":be16", 2}, {":le16", 2}, {":be32", 4},
                                       {":le32", 4}, {":be64", 8}, {":le64", 8}};

// `format` follows the name, as "+4:be32" does. Fails if it is invalid or the size does not fit.
std::optional<std::string> encode_size(uint64_t size, std::string_view format) {
  if (format.starts_with('+')) {
    uint32_t addend = 0;
    const auto parsed = std::from_chars(format.data() + 1, format.data() + format.size(), addend);
    if (parsed.ec != std::errc()) return std::nullopt;
    size += addend;
    format.remove_prefix(static_cast<size_t>(parsed.ptr - format.data()));
  }
  if (format.empty()) return std::to_string(size);
  for (const auto& [suffix, bytes] : kSizeFormats) {
    if (format != suffix) continue;
    std::string encoded;
    for (; encoded.size() < bytes; size >>= 8) encoded.push_back(static_cast<char>(size));
    if (suffix.starts_with(":be")) std::reverse(encoded.begin(), encoded.end());
    if (size == 0) return encoded;
  }
  return std::nullopt;
}

// Returns a placeholder that it cannot replace, or "". Other text in braces, such as JSON, stays.
// It works backwards, because {rest_size} depends on what follows it.
std::string replace_placeholders(std::string* text, const std::string& token, size_t value_bytes) {
  const std::map<std::string, std::string> fields = {{"key", "checkkey"},
                                                     {"value", std::string(value_bytes, 'v')},
                                                     {"token", token},
                                                     {"nul", std::string(1, '\0')}};
  for (size_t at = text->size(); at-- > 0;) {
    const size_t end = (*text)[at] == '{' ? text->find('}', at) : std::string::npos;
    if (end == std::string::npos) continue;
    const std::string inside = text->substr(at + 1, end - at - 1);
    constexpr std::string_view kSize = "_size";
    const std::string name = inside.substr(0, inside.find(kSize));
    const auto field = fields.find(name);
    if (name == inside) {
      if (field != fields.end()) text->replace(at, end + 1 - at, field->second);
    } else if (field != fields.end() || name == "rest") {
      const size_t size = field != fields.end() ? field->second.size() : text->size() - end - 1;
      const auto encoded = encode_size(size, inside.substr(name.size() + kSize.size()));
      if (!encoded) return "{" + inside + "}";
      text->replace(at, end + 1 - at, *encoded);
    }
  }
  return {};
}

bool lacks(const std::string& sample, const char* placeholder) {
  return !sample.empty() && sample.find(placeholder) == std::string::npos;
}

}  // namespace

std::string complete_samples(const std::string& file, Samples* samples) {
  std::ifstream input(file, std::ios::binary);
  ElfReader elf(
      std::filesystem::file_size(file), [&input](uint64_t offset, std::span<uint8_t> out) {
        input.seekg(static_cast<std::streamoff>(offset));
        input.read(reinterpret_cast<char*>(out.data()), static_cast<std::streamsize>(out.size()));
        return input.good();
      });
  ApiSamples embedded;
  std::string problem = elf.open();
  if (problem.empty()) {
    const auto bytes = elf.section(kApiSamplesSection, sizeof(embedded), &problem);
    std::copy(bytes.begin(), bytes.end(), reinterpret_cast<uint8_t*>(&embedded));
  }
  if (!problem.empty()) return file + ": " + problem;
  const auto fill = [](std::string* sample, const auto& text) {
    const std::string_view padded(text, sizeof(text));
    if (sample->empty()) *sample = padded.substr(0, padded.find_last_not_of('\0') + 1);
  };
  fill(&samples->read, embedded.read);
  fill(&samples->write, embedded.write);
  fill(&samples->login, embedded.login);
  if (lacks(samples->write, "{value}")) return "the sample write must contain {value}";
  if (lacks(samples->login, "{token}")) return "the sample login must contain {token}";
  for (std::string sample : {samples->read, samples->write, samples->login}) {
    const std::string invalid = replace_placeholders(&sample, "", 0);
    if (invalid.empty()) continue;
    return "cannot encode " + invalid +
           " in a sample; the formats are u8, be16, le16, be32, le32, be64 and le64";
  }
  return {};
}

std::string expand(std::string sample, const std::string& token, size_t value_bytes) {
  if (!replace_placeholders(&sample, token, value_bytes).empty()) return {};
  return sample;
}

}  // namespace grey::testkit::api
