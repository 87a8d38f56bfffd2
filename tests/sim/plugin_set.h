// The plugins that simulated nodes are made of.
#ifndef GREY_TESTS_SIM_PLUGIN_SET_H_
#define GREY_TESTS_SIM_PLUGIN_SET_H_

#include <string>

#include "grey/testkit/sim_plugin.h"
#include "sim_options.h"

namespace grey::sim {

struct PluginSet {
  testkit::SimPlugin transport;
  testkit::SimPlugin encrypting_transport;
  testkit::SimPlugin storage;
  testkit::SimPlugin consensus;
  testkit::SimPlugin service;
  testkit::SimPlugin membership;  // has no descriptor unless one was given
  testkit::SimPlugin redis;       // has none without --clients combined
};

// `where`: "static" for those linked into this program, else the directory of the .so files.
bool load_plugin_set(const std::string& where, PluginSet* out, std::string* error);
// The set that `options` names, with the given plugins in place of the shipped ones.
bool load_plugins(const SimOptions& options, PluginSet* out, std::string* error);

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_PLUGIN_SET_H_
