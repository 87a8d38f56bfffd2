#include "command_line.h"

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <random>

#include "checks.h"
#include "grey/common/elf_reader.h"
#include "grey/common/option_syntax.h"
#include "grey/glue/duration.h"
#include "units.h"

namespace grey::testkit {

namespace {

bool read_number(const std::string& text, uint64_t* number) {
  const char* end = text.data() + text.size();
  const auto [stop, code] = std::from_chars(text.data(), end, *number);
  return code == std::errc() && stop == end && *number != 0;
}

// Empty, or why this check cannot be made.
std::string find_check(const Suite& suite, const std::string& name) {
  std::string names;
  for (const Check& check : suite.checks) {
    if (check.name == name) return {};
    names.append(names.empty() ? "" : ", ").append(check.name);
  }
  return "unknown check \"" + name + "\" for plugin kind \"" + suite.kind +
         "\"; available: " + names;
}

std::string names_of_kinds() {
  std::string names;
  for (const Suite& suite : all_suites())
    names.append(names.empty() ? "" : ", ").append(suite.kind);
  return names;
}

// \r, \n and \\, as one types them.
std::string without_escapes(const std::string& text) {
  std::string out;
  for (size_t i = 0; i < text.size(); ++i) {
    const bool escape = text[i] == '\\' && i + 1 < text.size();
    const char c = escape ? text[++i] : text[i];
    out.push_back(!escape ? c : c == 'n' ? '\n' : c == 'r' ? '\r' : c);
  }
  return out;
}

std::string read_flag(const std::string& flag, const std::string& value, Wish* wish) {
  if (flag == "--only") {
    wish->only.push_back(value);
    return {};
  }
  if (flag == "--say") {
    wish->job.request = without_escapes(value);
    return {};
  }
  if (flag.starts_with("--say-")) {
    if (flag == "--say-read") wish->given_samples.read = without_escapes(value);
    if (flag == "--say-write") wish->given_samples.write = without_escapes(value);
    if (flag == "--say-login") wish->given_samples.login = without_escapes(value);
    return {};
  }
  if (flag == "--folder") {
    wish->job.folder = value;
    return std::filesystem::is_directory(value) ? "" : "--folder: no such directory: " + value;
  }
  uint64_t number = 0;
  if (!read_number(value, &number))
    return flag + " must be a positive integer, not \"" + value + "\"";
  if (flag == "--seed") wish->job.seed = number;
  if (flag == "--times") wish->job.times = number;
  if (flag == "--patience") wish->job.patience_ms = 1000 * number;
  return {};
}

template <size_t kCount>
bool has_unit(const char* text, const Unit (&units)[kCount]) {
  return std::any_of(units, units + kCount,
                     [&](const Unit& unit) { return std::strcmp(text, unit.name) == 0; });
}

// greyd checks ranges, too.
bool fits(const OptionDescriptor& option, const std::string& value) {
  const std::string type = base_type(option.type);
  char* end = nullptr;
  const long long number = std::strtoll(value.c_str(), &end, 10);
  const bool is_number = end != value.c_str();
  if (type == "integer") return is_number && *end == '\0';
  if (type == "boolean") return is_true(value) || is_false(value);
  if (type == "duration" && parse_duration_ms(value, UINT64_MAX / 1'000'000)) return true;
  if (type == "duration") return is_number && number >= 0 && has_unit(end, kDurations);
  if (type == "size") return value == "0" || (is_number && number >= 0 && has_unit(end, kSizes));
  const std::string allowed = "|" + std::string(option.allowed) + "|";
  return type != "enum" || allowed.find("|" + value + "|") != std::string::npos;
}

std::string names_of_options(const PluginDescriptor& descriptor) {
  if (descriptor.option_count == 0) return "it has none";
  std::string names = "available:";
  for (uint32_t i = 0; i < descriptor.option_count; ++i) {
    names.append(i == 0 ? " " : ", ").append(descriptor.options[i].name);
  }
  return names;
}

// The dynamic loader crashes on a truncated file, so the file is read before it is loaded.
std::string file_problem(const std::string& path) {
  std::error_code error;
  const uint64_t size = std::filesystem::file_size(path, error);
  if (error) return "is not a regular file";
  std::ifstream file(path, std::ios::binary);
  if (!file) return std::string("cannot be opened: ") + std::strerror(errno);
  ElfReader elf(size, [&file](uint64_t offset, std::span<uint8_t> out) {
    file.seekg(static_cast<std::streamoff>(offset));
    file.read(reinterpret_cast<char*>(out.data()), static_cast<std::streamsize>(out.size()));
    return file.good();
  });
  std::string problem = elf.open();
  if (!problem.empty()) return problem;
  const std::vector<uint8_t> descriptor =
      elf.section(kDescriptorSection, sizeof(PluginDescriptor), &problem);
  if (!problem.empty()) return problem;
  if (descriptor.empty()) {
    return std::string("is not a Grey plugin: it has no section ") + kDescriptorSection;
  }
  return descriptor.size() < sizeof(PluginDescriptor) ? "has a truncated plugin descriptor" : "";
}

std::string option_problem(const PluginDescriptor& descriptor, const std::string& name,
                           const std::string& value) {
  for (uint32_t i = 0; i < descriptor.option_count; ++i) {
    const OptionDescriptor& option = descriptor.options[i];
    if (option.name != name) continue;
    if (fits(option, value)) return {};
    const std::string allowed = base_allowed(option.allowed);
    return "\"" + value + "\" is not a valid " + base_type(option.type) + " for option " + name +
           (allowed.empty() ? "" : " (allowed: " + allowed + ")");
  }
  return "the plugin has no option \"" + name + "\"; " + names_of_options(descriptor);
}

}  // namespace

std::string read_words(int argc, char** argv, Wish* wish) {
  constexpr const char* kWithValue[] = {"--seed",     "--times",     "--only",
                                        "--patience", "--folder",    "--say",
                                        "--say-read", "--say-write", "--say-login"};
  wish->job.seed = std::random_device()() % 1'000'000 + 1;
  std::error_code none;
  wish->job.folder = std::filesystem::temp_directory_path(none);
  if (none) wish->job.folder = "/tmp";
  for (int i = 1; i < argc; ++i) {
    const std::string word = argv[i];
    const size_t equals = word.find('=');
    if (word == "--list") {
      wish->list = true;
    } else if (word == "--json") {
      wish->json = true;
    } else if (word == "--volatile") {
      wish->job.keeps = false;
    } else if (word.starts_with("-")) {
      const std::string flag = word.substr(0, equals);
      if (std::find(std::begin(kWithValue), std::end(kWithValue), flag) == std::end(kWithValue)) {
        return "unknown flag " + flag + "; see greyctl plugin test --help";
      }
      if (equals == std::string::npos && ++i == argc) return flag + " requires a value";
      const std::string value = equals == std::string::npos ? argv[i] : word.substr(equals + 1);
      const std::string problem = read_flag(flag, value, wish);
      if (!problem.empty()) return problem;
    } else if (wish->job.file.empty()) {
      // Of a name without a folder the loader would look elsewhere.
      wish->job.file = std::filesystem::absolute(word);
    } else if (equals != std::string::npos) {
      wish->job.settings[word.substr(0, equals)] = word.substr(equals + 1);
    } else {
      return "\"" + word + "\" is not a NAME=VALUE option; see greyctl plugin test --help";
    }
  }
  if (wish->job.file.empty() && !wish->list)
    return "missing plugin file; see greyctl plugin test --help";
  return {};
}

std::string load(Wish* wish) {
  if (!std::filesystem::exists(wish->job.file)) return "no such file: " + wish->job.file;
  std::string error = file_problem(wish->job.file);
  if (!error.empty()) return wish->job.file + ": " + error;
  if (!load_plugin(wish->job.file, &wish->job.plugin, &error)) return error;
  const PluginDescriptor& descriptor = *wish->job.plugin.descriptor;
  wish->suite = suite_of(descriptor.kind);
  if (!wish->suite) {
    return wish->job.file + " has plugin kind \"" + descriptor.kind +
           "\"; testable kinds: " + names_of_kinds();
  }
  wish->job.samples = wish->given_samples;
  error = api::complete_samples(wish->job.file, &wish->job.samples);
  if (!error.empty()) return error;
  if (wish->job.request.empty()) wish->job.request = api::expand(wish->job.samples.read);
  if (wish->job.request.empty()) wish->job.request = wish->suite->usual_request;
  for (const std::string& name : wish->only) {
    const std::string problem = find_check(*wish->suite, name);
    if (!problem.empty()) return problem;
  }
  if (wish->suite->simulated && (descriptor.flags & (kOwnsThreads | kOwnsIo)) != 0) {
    return wish->job.file +
           " cannot be tested: its kind runs in the simulator, which does not support kOwnsThreads "
           "or kOwnsIo";
  }
  for (const auto& [name, value] : wish->job.settings) {
    const std::string problem = option_problem(descriptor, name, value);
    if (!problem.empty()) return problem;
  }
  return {};
}

}  // namespace grey::testkit
