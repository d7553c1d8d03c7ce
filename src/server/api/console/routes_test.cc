#include "server/api/console/routes.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "net/http/message/compression.h"
#include "server/api/native/test_api.h"

namespace cc::api::console {
namespace {

using http::ContentEncoding;
using testing::AllOf;
using testing::HasSubstr;
using testing::Not;

constexpr std::string_view kScript = "console.log('config-center')";
const std::string kPage = http::encode_content(R"(<meta property="csp-nonce" nonce="@NONCE@"><style nonce="@NONCE@">)",
                                               ContentEncoding::gzip);
const std::string kPackedScript = http::encode_content(kScript, ContentEncoding::gzip);
const std::vector<EmbeddedFile> kFiles = {
    {.path = "assets/index-Bx91.js", .gzip_content = kPackedScript, .digest = "1f2e"},
    {.path = "favicon.svg", .gzip_content = kPackedScript, .digest = "3d4c"},
    {.path = "index.html", .gzip_content = kPage, .digest = "5b6a"}};

class ConsoleRoutes : public testing::Test {
 protected:
  ConsoleRoutes() { add_routes(router_, kFiles); }

  static http::Response get(http::Router& router, std::string target, const native::TestApi::Headers& headers = {}) {
    service::TestNode node;
    http::Request request;
    request.target = std::move(target);
    for (const auto& [name, value] : headers)
      request.add_header(name, value);
    const auto match = router.match(request);
    if (match.handler == nullptr) return http::Response(match.status);
    return node.run((*match.handler)(request));
  }
  http::Response get(std::string target, const native::TestApi::Headers& headers = {}) {
    return get(router_, std::move(target), headers);
  }

  http::Router router_;
};

TEST_F(ConsoleRoutes, RedirectsFromTheStartPage) {
  for (const char* path : {"/", "/console"}) {
    const http::Response response = get(path);
    EXPECT_EQ(response.status, 302u);
    EXPECT_EQ(response.header("Location"), "console/");
  }
}

TEST_F(ConsoleRoutes, ServesOneDocumentForAllPages) {
  for (const char* path :
       {"/console/", "/console/apps", "/console/apps/shop/prod/default/a/b.yaml", "/console/index.html"}) {
    const http::Response response = get(path);
    EXPECT_EQ(response.status, 200u) << path;
    EXPECT_EQ(response.header("Content-Type"), "text/html; charset=utf-8");
    EXPECT_EQ(response.header("Cache-Control"), "no-store");
    EXPECT_EQ(response.header("Referrer-Policy"), "same-origin");
  }
}

TEST_F(ConsoleRoutes, IsolatesTheWindowFromOtherSitesUnderTls) {
  constexpr std::string_view kName = "Cross-Origin-Opener-Policy";
  EXPECT_EQ(get("/console/").header(kName), "") << "browsers would complain";
  EXPECT_EQ(get("/console/", {{"X-Forwarded-Proto", "https"}}).header(kName), "same-origin");
}

TEST_F(ConsoleRoutes, SendsANewNonceInEachResponse) {
  std::set<std::string> nonces;
  for (int i = 0; i < 10; ++i) {
    const http::Response response = get("/console/");
    const std::string policy(response.header("Content-Security-Policy"));
    const auto start = policy.find("'nonce-") + 7;
    const std::string nonce = policy.substr(start, policy.find('\'', start) - start);
    EXPECT_GE(nonce.size(), 22u) << "128 bits";
    EXPECT_EQ(response.body(), "<meta property=\"csp-nonce\" nonce=\"" + nonce + "\"><style nonce=\"" + nonce + "\">");
    EXPECT_THAT(policy,
                AllOf(HasSubstr("default-src 'none'"), HasSubstr("script-src 'self';"), Not(HasSubstr("unsafe"))));
    nonces.insert(nonce);
  }
  EXPECT_EQ(nonces.size(), 10u);
}

TEST_F(ConsoleRoutes, LetsBrowsersCacheCompressedAssetsPermanently) {
  const http::Response response =
      get("/console/assets/index-Bx91.js", {{"Accept-Encoding", "gzip, deflate, br, zstd"}});
  EXPECT_EQ(response.status, 200u);
  EXPECT_EQ(response.header("Content-Type"), "text/javascript; charset=utf-8");
  EXPECT_EQ(response.header("Content-Encoding"), "gzip");
  EXPECT_EQ(response.header("Vary"), "Accept-Encoding");
  EXPECT_EQ(response.header("Cache-Control"), "public, max-age=31536000, immutable");
  EXPECT_EQ(response.body().data(), kPackedScript.data()) << "not copied";
}

TEST_F(ConsoleRoutes, DecompressesAssetsForClientsWithoutGzip) {
  for (const char* accepted : {"", "identity", "gzip;q=0, br"}) {
    const http::Response response = get("/console/assets/index-Bx91.js", {{"Accept-Encoding", accepted}});
    EXPECT_EQ(response.header("Content-Encoding"), "");
    EXPECT_EQ(response.body(), kScript);
  }
}

TEST_F(ConsoleRoutes, RequiresRevalidationOfOtherFiles) {
  const http::Response first = get("/console/favicon.svg");
  EXPECT_EQ(first.header("Cache-Control"), "no-cache");
  EXPECT_EQ(first.header("Content-Type"), "image/svg+xml");
  const http::Response second = get("/console/favicon.svg", {{"If-None-Match", std::string(first.header("ETag"))}});
  EXPECT_EQ(second.status, 304u);
  EXPECT_EQ(second.body(), "");
}

TEST_F(ConsoleRoutes, ReturnsUncached404ForAssetsOfOtherVersions) {
  for (const char* path : {"/console/assets/index-old.js", "/console/assets/", "/console/assets/../index.html"}) {
    const http::Response response = get(path);
    EXPECT_EQ(response.status, 404u) << path;
    EXPECT_EQ(response.header("Cache-Control"), "no-store");
  }
}

TEST_F(ConsoleRoutes, ReportsABuildWithoutTheConsole) {
  http::Router without;
  add_routes(without, {});
  for (const char* path : {"/", "/console", "/console/", "/console/apps"}) {
    const http::Response response = get(without, path);
    EXPECT_EQ(response.status, 404u) << path;
    EXPECT_THAT(std::string(response.body()), HasSubstr("has no web console"));
  }
}

}  // namespace
}  // namespace cc::api::console
