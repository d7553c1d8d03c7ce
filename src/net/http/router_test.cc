#include "net/http/router.h"

#include <gtest/gtest.h>

namespace cc::http {
namespace {

Handler nothing() {
  return [](Request&) -> Task<Response> { co_return Response(204); };
}

Request make_request(Method method, std::string target) {
  Request request;
  request.method = method;
  request.target = std::move(target);
  return request;
}

struct RouterTest : ::testing::Test {
  RouterTest() {
    router.add(Method::get, "/livez", nothing());
    router.add(Method::get, "/v1/configs", nothing());
    router.add(Method::get, "/v1/configs/{env}/{app}/{cluster}/{name...}", nothing());
    router.add(Method::put, "/v1/configs/{env}/{app}/{cluster}/{name...}", nothing());
    router.add(Method::get, "/v1/users/{name}", nothing());
    router.add(Method::get, "/v1/users/self", nothing());
    router.add(Method::put, "/v1/users/{name}/password", nothing());
    router.add(Method::post, "/v1/login", nothing());
  }

  Router router;
};

TEST_F(RouterTest, FindsALiteralPath) {
  auto request = make_request(Method::get, "/livez");
  const auto match = router.match(request);
  EXPECT_EQ(match.status, 200U);
  ASSERT_NE(match.handler, nullptr);
  EXPECT_EQ(match.pattern, "/livez");
  EXPECT_EQ(request.route_pattern, "/livez");
}

TEST_F(RouterTest, IgnoresTheQuery) {
  auto request = make_request(Method::get, "/v1/configs?prefix=a/b");
  EXPECT_EQ(router.match(request).pattern, "/v1/configs");
}

TEST_F(RouterTest, CapturesSegmentsAndTheRest) {
  auto request = make_request(Method::get, "/v1/configs/prod/shop/default/dir/app.yaml?after=3");
  ASSERT_NE(router.match(request).handler, nullptr);
  EXPECT_EQ(request.path_params, (std::vector<std::string>{"prod", "shop", "default", "dir/app.yaml"}));
}

TEST_F(RouterTest, KeepsAnEncodedSlashInItsSegment) {
  auto request = make_request(Method::get, "/v1/configs/prod/a%2Fb/default/%E4%B8%AD%20x");
  ASSERT_NE(router.match(request).handler, nullptr);
  EXPECT_EQ(request.path_params, (std::vector<std::string>{"prod", "a/b", "default", "中 x"}));
}

TEST_F(RouterTest, RejectsInvalidPercentEncoding) {
  for (const char* target : {"/v1/users/%", "/v1/users/%4", "/v1/users/%zz", "/v1/users/a%2"}) {
    auto request = make_request(Method::get, target);
    const auto match = router.match(request);
    EXPECT_EQ(match.status, 400U) << target;
    EXPECT_EQ(match.handler, nullptr) << target;
  }
}

TEST_F(RouterTest, RejectsInvalidUtf8InHeadersExceptCookies) {
  auto request = make_request(Method::get, "/livez");
  request.add_header("X-Config-Labels", "机房=北京");
  request.add_header("cookie", "of_another_site=\xb1\xb1");
  EXPECT_NE(router.match(request).handler, nullptr);
  request.add_header("betaIps", "10.0.0.1%\xff");
  const auto match = router.match(request);
  EXPECT_EQ(match.status, 400U);
  EXPECT_EQ(match.error.reason, "request_header_not_utf8");
}

TEST_F(RouterTest, RejectsInvalidUtf8InAllPositions) {
  for (const char* target :
       {"/v1/users/%FF", "/v1/users/a%C3", "/v1/users/%ED%A0%80", "/v1/configs/prod/%ff/default/a.yaml",
        "/v1/configs/prod/shop/default/dir/%fe", "/v1/users/\xff", "/livez?\xff", "/livez?a=%FF", "/livez?%FF=a",
        "/livez?a=b&c=d%C3&e=f", "/nowhere/\xff"}) {
    auto request = make_request(Method::get, target);
    const auto match = router.match(request);
    EXPECT_EQ(match.status, 400U) << target;
    EXPECT_EQ(match.handler, nullptr) << target;
    EXPECT_TRUE(match.error.message.contains("UTF-8")) << target;
  }
  for (const char* target : {"/v1/users/%E4%B8%AD", "/v1/users/中", "/livez?a=%E4%B8%AD+中&%C3%A9=", "/livez?a=%zz"}) {
    auto request = make_request(Method::get, target);
    EXPECT_NE(router.match(request).handler, nullptr) << target;
  }
}

TEST_F(RouterTest, PrefersLiteralsToCaptures) {
  auto self = make_request(Method::get, "/v1/users/self");
  EXPECT_EQ(router.match(self).pattern, "/v1/users/self");
  auto other = make_request(Method::get, "/v1/users/selfish");
  EXPECT_EQ(router.match(other).pattern, "/v1/users/{name}");
  auto deeper = make_request(Method::put, "/v1/users/self/password");
  EXPECT_EQ(router.match(deeper).pattern, "/v1/users/{name}/password");
  EXPECT_EQ(deeper.path_params, std::vector<std::string>{"self"});
}

TEST_F(RouterTest, MatchesLiteralsOnlyAsWrittenLikeALoadBalancer) {
  auto request = make_request(Method::get, "/%6Civez");
  EXPECT_EQ(router.match(request).status, 404U);
  auto other = make_request(Method::get, "/v1/users/sel%66");
  EXPECT_EQ(router.match(other).pattern, "/v1/users/{name}") << "a user may be called as a literal is";
  EXPECT_EQ(other.path_params, std::vector<std::string>{"self"});
}

TEST_F(RouterTest, ReturnsNoRouteForUnknownPaths) {
  for (const char* target :
       {"/", "", "*", "livez", "/livez/", "/v1", "/v1/configs/prod/shop/default", "/v1/configs/prod/shop/default/",
        "/v1/configs//shop/default/x", "//livez", "/v1/users/"}) {
    auto request = make_request(Method::get, target);
    const auto match = router.match(request);
    EXPECT_EQ(match.status, 404U) << target;
    EXPECT_EQ(match.pattern, "") << target;
  }
}

TEST_F(RouterTest, ListsTheMethodsOfAPath) {
  auto request = make_request(Method::delete_, "/v1/configs/a/b/c/d");
  const auto match = router.match(request);
  EXPECT_EQ(match.status, 405U);
  EXPECT_EQ(match.allowed_methods, "GET, HEAD, PUT, OPTIONS");
  EXPECT_EQ(match.handler, nullptr);
  auto other = make_request(Method::other, "/v1/login");
  EXPECT_EQ(router.match(other).allowed_methods, "POST, OPTIONS");
}

TEST_F(RouterTest, AnswersHeadWithGet) {
  auto request = make_request(Method::head, "/livez");
  EXPECT_NE(router.match(request).handler, nullptr);
}

TEST_F(RouterTest, ListsRoutesInOrderOfAddition) {
  const auto routes = router.routes();
  ASSERT_EQ(routes.size(), 8U);
  EXPECT_EQ(routes.front().pattern, "/livez");
  EXPECT_EQ(routes.back().method, Method::post);
}

}  // namespace
}  // namespace cc::http
