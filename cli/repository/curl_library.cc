#include "repository/curl_library.h"

#include <dlfcn.h>

#include <string>

#include "failure.h"

namespace greyctl::backups {
namespace {

// The oldest version that has been tested.
constexpr unsigned kOldestCurl = 0x075800;

Failure curl_unavailable(const std::string& reason) {
  return Failure(kFailed, "S3 repositories need libcurl 7.88 or later: " + reason);
}

CurlLibrary load_libcurl() {
  void* const library = ::dlopen("libcurl.so.4", RTLD_NOW | RTLD_LOCAL);
  if (library == nullptr) throw curl_unavailable(::dlerror());
  const auto find = [library]<typename Function>(const char* name, Function& function) {
    function = reinterpret_cast<Function>(::dlsym(library, name));
    if (function == nullptr) throw curl_unavailable(std::string("it lacks ") + name);
  };
  decltype(&curl_version_info) version_info = nullptr;
  decltype(&curl_global_init) global_init = nullptr;
  find("curl_version_info", version_info);
  find("curl_global_init", global_init);
  const curl_version_info_data* version = version_info(CURLVERSION_NOW);
  if (version->version_num < kOldestCurl) {
    throw curl_unavailable(std::string("this system has ") + version->version);
  }
  if (global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK) throw curl_unavailable("it failed to start");
  CurlLibrary curl{};
  curl.has_default_ca = version->cainfo != nullptr || version->capath != nullptr;
  find("curl_easy_init", curl.init);
  find("curl_easy_cleanup", curl.cleanup);
  find("curl_easy_reset", curl.reset);
  find("curl_easy_setopt", curl.setopt);
  find("curl_easy_perform", curl.perform);
  find("curl_easy_getinfo", curl.getinfo);
  find("curl_easy_header", curl.header);
  find("curl_easy_strerror", curl.strerror);
  find("curl_slist_append", curl.slist_append);
  find("curl_slist_free_all", curl.slist_free_all);
  return curl;
}

}  // namespace

const CurlLibrary& libcurl() {
  static const CurlLibrary library = load_libcurl();
  return library;
}

}  // namespace greyctl::backups
