// Finds the files in the data directory that neither the engines nor the service account for.
#ifndef GREY_SERVICE_KV_ENCRYPTION_DIRECTORY_SURVEY_H_
#define GREY_SERVICE_KV_ENCRYPTION_DIRECTORY_SURVEY_H_

#include <set>
#include <string>
#include <vector>

#include "grey/files.h"

namespace grey::kv {

struct LoadedPlugins {
  std::set<std::string> engine_directories;  // on whose files the engines report
  std::set<std::string> other_directories;   // NAME and KIND_NAME of the other plugins
  // One that is no engine, and was built for SDK 1.2, which promised never to destroy a data key.
  std::string sdk_1_2_plugin;
};

// `json` is the result of Host::plugins_json().
LoadedPlugins loaded_plugins(const std::string& json);

// What cannot be examined, or not within the survey's limits, counts as a file of one byte.
struct UnknownFiles {
  uint64_t bytes = 0;
  std::vector<std::string> paths;  // the first few files, even empty ones, or their top directories
};

struct DirectorySurvey {
  UnknownFiles unknown;
  UnknownFiles quarantine;
  UnknownFiles of_plugins;  // the SDK forbids plaintext there, but their keys are unknown
  std::vector<std::string> listed_directories;
};

// Lists a bounded number of directories. Blocks.
DirectorySurvey survey_directory(Files* files, const LoadedPlugins& plugins);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_ENCRYPTION_DIRECTORY_SURVEY_H_
