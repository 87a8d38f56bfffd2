// libcurl, loaded at its first use.
#ifndef GREY_CLI_REPOSITORY_CURL_LIBRARY_H_
#define GREY_CLI_REPOSITORY_CURL_LIBRARY_H_

#include <curl/curl.h>

namespace greyctl::backups {

// Linking libcurl would make every greyctl command load some thirty libraries. The RPM would also
// have to bundle them, because Debian's libcurl has symbol versions that other systems lack.
struct CurlLibrary {
  decltype(&curl_easy_init) init;
  decltype(&curl_easy_cleanup) cleanup;
  decltype(&curl_easy_reset) reset;
  decltype(&curl_easy_setopt) setopt;
  decltype(&curl_easy_perform) perform;
  decltype(&curl_easy_getinfo) getinfo;
  decltype(&curl_easy_header) header;
  decltype(&curl_easy_strerror) strerror;
  decltype(&curl_slist_append) slist_append;
  decltype(&curl_slist_free_all) slist_free_all;
  bool has_default_ca;  // false in the release build, which runs on any distribution
};

// Thread-safe. Throws Failure if libcurl is missing or too old.
const CurlLibrary& libcurl();

}  // namespace greyctl::backups

#endif  // GREY_CLI_REPOSITORY_CURL_LIBRARY_H_
