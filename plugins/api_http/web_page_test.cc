#include "web_page.h"

#include <gtest/gtest.h>

namespace grey::http {
namespace {

// The status of the refusal, or 0.
int refused(const Request& request, const std::vector<std::string>& hosts = {}) {
  const auto response = refuse_by_origin(request, hosts);
  return response ? response->status : 0;
}

Request from_page(const char* host, const char* origin, Method method = Method::put) {
  Request request;
  request.method = method;
  request.host = host;
  request.origin = origin;
  return request;
}

TEST(WebPage, OfAnotherOriginIsRefused) {
  for (const Method method : {Method::get, Method::put, Method::post, Method::erase}) {
    for (const char* origin :
         {"http://evil.example", "null", "", "http://10.0.0.1", "http://10.0.0.1:8081",
          "http://10.0.0.1:8080.evil.example", "https://evil.example:8080"}) {
      EXPECT_EQ(refused(from_page("10.0.0.1:8080", origin, method)), 403) << origin;
    }
  }
}

TEST(WebPage, IsToldWhichCheckFailed) {
  const auto message = [](const char* host, const char* origin) {
    return refuse_by_origin(from_page(host, origin), {}).value().text;
  };
  const std::string other_origin = message("10.0.0.1:8080", "http://grey.example");
  EXPECT_NE(other_origin.find("same-origin"), std::string::npos) << other_origin;
  EXPECT_EQ(other_origin.find("http.hosts"), std::string::npos) << other_origin;

  const std::string unlisted_host = message("grey.example", "http://grey.example");
  EXPECT_NE(unlisted_host.find("http.hosts"), std::string::npos) << unlisted_host;
  EXPECT_EQ(unlisted_host.find("same-origin"), std::string::npos) << unlisted_host;
}

// By DNS its author lets a name of his own lead to this node: then it is the origin's own host.
TEST(WebPage, WhoseHostIsMadeToLeadHereIsRefused) {
  EXPECT_EQ(refused(from_page("evil.example:8080", "http://evil.example:8080")), 403);
  const std::vector<std::string> hosts = {"grey.example"};
  EXPECT_EQ(refused(from_page("evil.example:8080", "http://evil.example:8080"), hosts), 421);
  Request read;
  read.host = "evil.example:8080";
  EXPECT_EQ(refused(read), 0) << "any name may be a load balancer's";
  EXPECT_EQ(refused(read, hosts), 421);
}

TEST(WebPage, OfAnOwnHostPasses) {
  for (const char* host : {"10.0.0.1:8080", "127.0.0.1", "[::1]:8080", "localhost:8080"}) {
    EXPECT_EQ(refused(from_page(host, (std::string("http://") + host).c_str())), 0) << host;
  }
  const std::vector<std::string> hosts = {"GREY.example"};
  EXPECT_EQ(refused(from_page("Grey.Example", "https://grey.example"), hosts), 0);
  EXPECT_EQ(refused(from_page("grey.example", "https://evil.example"), hosts), 403);
}

TEST(WebPage, WithoutAnOriginIsKnownByWhatTheBrowserSays) {
  Request request;
  request.host = "localhost:8080";
  for (const char* site : {"cross-site", "same-site"}) {
    request.fetch_site = site;
    for (const char* mode : {"no-cors", "navigate"}) {
      request.fetch_mode = mode;
      request.method = Method::post;
      EXPECT_EQ(refused(request), 403) << site << " " << mode;
    }
    request.method = Method::get;
    EXPECT_EQ(refused(request), 0) << "a link that the visitor has followed";
    request.fetch_mode = "no-cors";
    EXPECT_EQ(refused(request), 403);
  }
  request.fetch_site = "none";
  EXPECT_EQ(refused(request), 0);
}

TEST(WebPage, ClientsWithoutABrowserPassUnderAnyName) {
  Request request;
  EXPECT_EQ(refused(request), 0);
  EXPECT_EQ(refused(request, {"grey.example"}), 0);
  for (const char* host : {"", "x", "grey_cluster", "node-1.grey.internal:8080", "10.0.0.1"}) {
    request.host = host;
    EXPECT_EQ(refused(request), 0) << host;
  }
}

TEST(WebPage, AHostThatIsNoneIsRefused) {
  Request request;
  for (const char* host :
       {"a b", "user@host", "host:port", "a/b", "a, b", "[::1", "a:1:2", "a:1.2"}) {
    request.host = host;
    EXPECT_EQ(refused(request), 400) << host;
  }
}

}  // namespace
}  // namespace grey::http
