#include "samples.h"

#include <algorithm>
#include <cstring>
#include <filesystem>
#include <fstream>

#include "grey/common/elf_reader.h"
#include "grey/glue/api_samples.h"

namespace grey::testkit::api {
namespace {

void replace_all(std::string* text, const std::string& from, const std::string& to) {
  for (size_t at = text->find(from); at != std::string::npos;
       at = text->find(from, at + to.size())) {
    text->replace(at, from.size(), to);
  }
}

void replace_field(std::string* text, const std::string& name, const std::string& value) {
  std::string little_endian;
  for (int shift = 0; shift < 32; shift += 8) {
    little_endian.push_back(static_cast<char>(value.size() >> shift));
  }
  replace_all(text, "{" + name + "_size}", std::to_string(value.size()));
  replace_all(text, "{" + name + "_size:le32}", little_endian);
  replace_all(text, "{" + name + "_size:be32}", {little_endian.rbegin(), little_endian.rend()});
  replace_all(text, "{" + name + "}", value);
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
    if (sample->empty()) sample->assign(text, ::strnlen(text, sizeof(text)));
  };
  fill(&samples->read, embedded.read);
  fill(&samples->write, embedded.write);
  fill(&samples->login, embedded.login);
  if (lacks(samples->write, "{value}")) return "the sample write must contain {value}";
  if (lacks(samples->login, "{token}")) return "the sample login must contain {token}";
  return {};
}

std::string expand(std::string sample, const std::string& token, size_t value_bytes) {
  replace_all(&sample, "{nul}", std::string(1, '\0'));
  replace_field(&sample, "key", "checkkey");
  replace_field(&sample, "token", token);
  replace_field(&sample, "value", std::string(value_bytes, 'v'));
  return sample;
}

}  // namespace grey::testkit::api
