// Finds all plugins that provide an interface, where Host::interface_of() returns only the first.
// Since SDK 1.3.
#ifndef GREY_PLUGIN_LIST_H_
#define GREY_PLUGIN_LIST_H_

#include <cstdint>

#include "grey/object.h"

namespace grey {

// Obtain it with query() on the Host. Offline commands and test hosts may lack it.
class PluginList : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.host.plugin_list/1";

  // Returns the interface of the provider with this index, in start order, or null past the last
  // one. It sets `name` to that plugin's name. Both are borrowed. Loop 0, from start() on.
  virtual Object* provider(const char* interface_id, uint32_t index,
                           const char** name) noexcept = 0;

 protected:
  ~PluginList() = default;
};

}  // namespace grey

#endif  // GREY_PLUGIN_LIST_H_
