// Which plugins wrote a data directory, and with which configuration they are to be run on it.
#ifndef GREY_KERNEL_OFFLINE_OFFLINE_SETUP_H_
#define GREY_KERNEL_OFFLINE_OFFLINE_SETUP_H_

#include <optional>
#include <string>
#include <vector>

#include "config/config.h"
#include "daemon/data_engines.h"
#include "offline/offline_request.h"
#include "plugin/registry.h"

namespace greyd {

// The configuration of `request`: that of its file, else defaults around the directory. The engines
// are those that its FORMAT names and, where that is missing or damaged, those whose folders stand
// there; in a new directory, those of the configuration. Changes nothing. Nothing with a sentence
// in `error` when there is none. Blocking.
std::optional<Config> offline_config(const OfflineRequest& request, const std::string& plugin_dir,
                                     std::string* error);

// Whether the folder of one of these stands in the directory.
bool has_engine_folder(const std::string& data_dir, const DataEngines& engines);

// The consensus, storage, service and key provider plugins of `config`, in compose()'s order. No
// code of theirs has run. As the user that greyd runs as now. Empty with `error`. Blocking.
std::vector<PluginFile> offline_plugins(const Config& config, std::string* error);

// Where root runs this for the node's own user: becomes the owner of `data_dir`, so that whatever
// is written belongs to that user and may be read by greyd later. Nothing changes for others, and
// where the directory is root's or is not there. False with `error`. It also sets that user's
// HOME, USER and LOGNAME, so the process must have a single thread.
bool become_owner(const std::string& data_dir, std::string* error);

}  // namespace greyd

#endif  // GREY_KERNEL_OFFLINE_OFFLINE_SETUP_H_
