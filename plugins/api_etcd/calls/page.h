// The response to a plain HTTP GET.
#ifndef GREY_PLUGINS_API_ETCD_CALLS_PAGE_H_
#define GREY_PLUGINS_API_ETCD_CALLS_PAGE_H_

#include <string>

namespace grey::etcd {

struct Page {
  unsigned http_status;
  const char* content_type;  // static
  std::string body;
};

}  // namespace grey::etcd

#endif  // GREY_PLUGINS_API_ETCD_CALLS_PAGE_H_
