#include "openapi_document.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <boost/json.hpp>
#include <set>
#include <stdexcept>
#include <string>
#include <system_error>
#include <vector>

namespace grey::http {
namespace {

class OpenApiDocument : public testing::Test {
 protected:
  Route& row(Method method, std::string_view path) {
    return *std::ranges::find_if(
        routes_, [&](const Route& route) { return route.method == method && route.path == path; });
  }
  boost::json::value document() const { return make_openapi_document(routes_, files_); }
  std::string failure() const {
    try {
      document();
      return "";
    } catch (const std::runtime_error& error) {
      return error.what();
    }
  }

  std::vector<Route> routes_{all_routes().begin(), all_routes().end()};
  std::vector<EmbeddedFile> files_{openapi_files().begin(), openapi_files().end()};
};

TEST_F(OpenApiDocument, TheFilesDescribeTheRouteTable) {
  EXPECT_EQ(failure(), "");
}

TEST_F(OpenApiDocument, EveryRouteButTheConsoleIsAnOperationWithItsOwnId) {
  const boost::json::value built = document();
  std::set<std::string> ids;
  for (const auto& item : built.at("paths").as_object()) {
    for (const auto& operation : item.value().as_object()) {
      ids.emplace(operation.value().at("operationId").as_string());
    }
  }
  EXPECT_EQ(std::ssize(ids), std::ranges::count_if(routes_, [](const Route& route) {
              return !route.path.starts_with("/ui");
            }));
}

// Follows references as a client generator does, which fails at one that has no target.
void follow_references(const boost::json::value& document, const boost::json::value& from,
                       std::set<std::string>* reached) {
  if (const auto* array = from.if_array()) {
    for (const auto& element : *array) follow_references(document, element, reached);
  }
  if (!from.is_object()) return;
  for (const auto& [name, member] : from.as_object()) {
    if (name != "$ref") {
      follow_references(document, member, reached);
    } else if (reached->emplace(member.as_string()).second) {
      std::error_code error;
      const auto* target = document.find_pointer(member.as_string().subview(1), error);
      ASSERT_NE(target, nullptr) << member << " is not defined";
      follow_references(document, *target, reached);
    }
  }
}

TEST_F(OpenApiDocument, EveryReferenceResolvesAndEveryComponentIsUsed) {
  const boost::json::value built = document();
  std::set<std::string> reached;
  follow_references(built, built.at("paths"), &reached);
  for (const std::string kind : {"schemas", "parameters", "headers", "responses"}) {
    for (const auto& component : built.at("components").at(kind).as_object()) {
      const std::string reference = "#/components/" + kind + "/" + std::string(component.key());
      EXPECT_TRUE(reached.contains(reference)) << "no operation uses " << reference;
    }
  }
}

TEST_F(OpenApiDocument, ARouteNeedsADescription) {
  row(Method::get, "/healthz").path = "/livez";
  EXPECT_EQ(failure(), "GET /livez has no description");
}

TEST_F(OpenApiDocument, ADescriptionNeedsARoute) {
  std::erase_if(routes_, [](const Route& route) { return route.path == "/healthz"; });
  EXPECT_EQ(failure(), "GET /healthz is not in the route table");
}

TEST_F(OpenApiDocument, ParametersMustMatchTheTable) {
  row(Method::get, "/readyz").query = "scope verbose timeout";
  EXPECT_EQ(failure(), "GET /readyz: the parameter verbose needs a description and a schema");
  row(Method::get, "/readyz").query = "timeout";
  EXPECT_EQ(failure(), "GET /readyz: the route has no parameter scope");
}

TEST_F(OpenApiDocument, BodiesMustMatchTheTable) {
  row(Method::get, "/healthz").body = BodySchema::action;
  EXPECT_EQ(failure(), "GET /healthz: the body needs a description");
  row(Method::post, "/v1/txn").body = BodySchema::none;
  EXPECT_EQ(failure(), "POST /v1/txn: the route has no body");
}

TEST_F(OpenApiDocument, TheTableDecidesPermissionAndMediaType) {
  row(Method::get, "/healthz").permission = KvPermission::admin;
  row(Method::post, "/v1/txn").permission = KvPermission::none;
  row(Method::post, "/v1/txn").body = BodySchema::value;
  const boost::json::value built = document();
  const boost::json::object& health = built.at("paths").at("/healthz").at("get").as_object();
  EXPECT_EQ(health.at("x-grey-permission"), "admin");
  EXPECT_FALSE(health.contains("security"));
  EXPECT_TRUE(health.at("responses").as_object().contains("401"));
  const boost::json::value& txn = built.at("paths").at("/v1/txn").at("post");
  EXPECT_EQ(txn.at("security"), boost::json::array());
  EXPECT_FALSE(txn.at("responses").as_object().contains("401"));
  EXPECT_TRUE(txn.at("requestBody").at("content").as_object().contains("application/octet-stream"));
}

TEST_F(OpenApiDocument, AFaultyFileIsNamed) {
  files_.push_back({"more.json", "", R"({"components":{"schemas":{"Job":{}}}})"});
  EXPECT_EQ(failure(), "more.json: Job is defined twice");
  files_.back().content = R"({"operations":{"GET /healthz":{}}})";
  EXPECT_EQ(failure(), "more.json: GET /healthz is defined twice");
  files_.back().content = "{";
  EXPECT_TRUE(failure().starts_with("more.json: ")) << failure();
}

}  // namespace
}  // namespace grey::http
