#include "server/api/console/documentation.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "net/http/message/compression.h"
#include "server/api/native/test_api.h"

namespace cc::api::console {
namespace {

const std::string kManual = http::encode_content("<h1>Manual</h1>", http::ContentEncoding::gzip);
const std::vector<EmbeddedFile> kManualFiles = {
    {.path = "api.html", .gzip_content = kManual, .digest = "1f2e"},
    {.path = "assets/javascripts/page.cf5b.js", .gzip_content = kManual, .digest = "3d4c"},
    {.path = "index.html", .gzip_content = kManual, .digest = "5b6a"},
    {.path = "zh/index.html", .gzip_content = kManual, .digest = "7988"}};

http::Response get_documentation(std::span<const EmbeddedFile> files, std::string target) {
  http::Router router;
  add_documentation_routes(router, files);
  service::TestNode node;
  http::Request request;
  request.target = std::move(target);
  const auto match = router.match(request);
  if (match.handler == nullptr) return http::Response(match.status);
  return node.run((*match.handler)(request));
}

TEST(Documentation, HasAStartPageInEachLanguage) {
  EXPECT_EQ(get_documentation(kManualFiles, "/docs").header("Location"), "docs/");
  EXPECT_EQ(get_documentation(kManualFiles, "/docs/zh").header("Location"), "zh/");
  for (const char* path : {"/docs/", "/docs/index.html", "/docs/zh/", "/docs/api.html"}) {
    const http::Response response = get_documentation(kManualFiles, path);
    EXPECT_EQ(response.status, 200u) << path;
    EXPECT_EQ(response.header("Content-Type"), "text/html; charset=utf-8");
    EXPECT_EQ(response.header("Cache-Control"), "no-cache");
    EXPECT_EQ(response.body(), "<h1>Manual</h1>");
  }
}

TEST(Documentation, AllowsOnlyScriptsOfTheSite) {
  const http::Response response = get_documentation(kManualFiles, "/docs/");
  const std::string policy(response.header("Content-Security-Policy"));
  EXPECT_THAT(policy,
              testing::AllOf(testing::HasSubstr("default-src 'none'"), testing::HasSubstr("script-src 'self';")));
  EXPECT_EQ(get_documentation(kManualFiles, "/docs/assets/javascripts/page.cf5b.js").header("Cache-Control"),
            "public, max-age=31536000, immutable");
}

TEST(Documentation, Returns404ForOtherPaths) {
  for (const char* path : {"/docs/dev", "/docs/dev/main", "/docs/assets"})
    EXPECT_EQ(get_documentation(kManualFiles, path).status, 404u) << path;
}

TEST(Documentation, ReportsABuildWithoutDocumentation) {
  const http::Response response = get_documentation({}, "/docs/");
  EXPECT_EQ(response.status, 404u);
  EXPECT_THAT(std::string(response.body()), testing::HasSubstr("has no documentation"));
}

}  // namespace
}  // namespace cc::api::console
