// A login with a cookie, as a browser sees it.
#include <memory>
#include <utility>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/text/text.h"
#include "server/api/native/test_api.h"
#include "server/api/session_cookie.h"

namespace cc::api::native {
namespace {

using http::Method;
using testing::AllOf;
using testing::EndsWith;
using testing::HasSubstr;
using testing::Not;
using testing::StartsWith;

const TestApi::Headers kSentAsJson = {{"Content-Type", "application/json"}};
constexpr std::string_view kAnnLogin = R"({"username":"ann","password":"password of ann"})";

class SessionApi : public testing::Test {
 protected:
  SessionApi() {
    api.node.services().cluster_id = "01jgk3m2v4w5x6y7z8a9b0c1d2";
    EXPECT_EQ(api.put("/v1/users/ann", R"({"display_name":"Ann","password":"password of ann"})").status, 201u);
  }

  // Returns the cookie for the next requests.
  std::string log_in() {
    const http::Response response =
        api.send(Method::post, "/v1/session", std::string(kAnnLogin), kSentAsJson, std::string());
    EXPECT_EQ(response.status, 200u) << response.body();
    return extract_cookie(response);
  }
  static std::string extract_cookie(const http::Response& response) {
    const std::string_view cookie = response.header("Set-Cookie");
    return std::string(cookie.substr(0, cookie.find(';')));
  }
  // A request from the console's page.
  http::Response by_cookie(Method method, const std::string& target, const std::string& cookie, std::string body = {}) {
    TestApi::Headers headers = {{"Cookie", cookie}};
    if (method != Method::get) headers.emplace_back("X-Requested-With", "config-center-console");
    return api.send(method, target, std::move(body), headers, "");
  }

  TestApi api;
};

TEST_F(SessionApi, ReturnsTheLoginMethodsWithoutALogin) {
  api.node.services().node_version = "1.2.3";
  const http::Response response = api.get("/v1/session", {}, "");
  EXPECT_EQ(response.status, 200u);
  EXPECT_EQ(response.header("Cache-Control"), "no-store");
  EXPECT_EQ(response.body(), R"({"user":null,"password":true,"sso":null,"version":"1.2.3"})");
}

TEST_F(SessionApi, RemembersTheDeviceSoThatOtherUsersDoNotDelayIt) {
  const http::Response first =
      api.send(Method::post, "/v1/session", std::string(kAnnLogin), kSentAsJson, std::string());
  const std::string head = first.header_lines();
  const std::size_t begin = head.rfind("Set-Cookie: ") + 12;
  const std::string cookie = head.substr(begin, head.find(';', begin) - begin);
  EXPECT_THAT(cookie, HasSubstr("-device="));
  const auto log_in_with = [&](const std::string& password, const std::string& sent) {
    return api
        .send(Method::post, "/v1/session", R"({"username":"ann","password":")" + password + "\"}",
              {{"Content-Type", "application/json"}, {"Cookie", sent}}, std::string())
        .status;
  };
  for (int i = 0; i < 5; ++i)
    EXPECT_EQ(log_in_with("a wrong one", ""), 401u);
  EXPECT_EQ(log_in_with("password of ann", ""), 429u);
  EXPECT_EQ(log_in_with("password of ann", cookie), 200u);
}

TEST_F(SessionApi, ProtectsTheCookieFromScriptsAndOtherSites) {
  const http::Response response = api.send(Method::post, "/v1/session", std::string(kAnnLogin), kSentAsJson, "");
  EXPECT_THAT(std::string(response.header("Set-Cookie")),
              AllOf(StartsWith("config-center-a9b0c1d2=ey"), HasSubstr("; Path=/;"), HasSubstr("; HttpOnly"),
                    HasSubstr("; SameSite=Strict"), HasSubstr("; Max-Age=86400"), Not(HasSubstr("Secure"))));
  const auto user = json_body(response).at("user").as_object();
  EXPECT_EQ(user.at("name").as_string(), "ann");
  EXPECT_EQ(user.at("display_name").as_string(), "Ann");
  EXPECT_TRUE(user.contains("expires_at") && user.contains("grants"));
  EXPECT_THAT(std::string(response.body()), Not(HasSubstr("eyJ"))) << "scripts see the body";
}

TEST_F(SessionApi, SecuresTheCookieBehindATlsProxy) {
  TestApi::Headers headers = kSentAsJson;
  headers.emplace_back("X-Forwarded-Proto", "https");
  const http::Response response = api.send(Method::post, "/v1/session", std::string(kAnnLogin), headers, "");
  EXPECT_THAT(std::string(response.header("Set-Cookie")), EndsWith("; Secure"));
}

TEST_F(SessionApi, SetsNoCookieAfterAWrongPassword) {
  const http::Response response =
      api.send(Method::post, "/v1/session", R"({"username":"ann","password":"a wrong one"})", kSentAsJson, "");
  EXPECT_EQ(response.status, 401u);
  EXPECT_EQ(response.header("Set-Cookie"), "");
  EXPECT_EQ(api.node.audit_records({.action = "login"}).front().outcome, "unauthenticated");
}

TEST_F(SessionApi, RejectsLoginFormsOfOtherSites) {
  const TestApi::Headers form = {{"Content-Type", "text/plain"}, {"Origin", "http://evil.example"}};
  EXPECT_EQ(api.send(Method::post, "/v1/session", std::string(kAnnLogin), form, "").status, 400u);
}

TEST_F(SessionApi, AcceptsTheCookieOnEveryPathAmongOthers) {
  api.node.change_grant("ann", {.role = Role::viewer, .scope = {}});
  const std::string cookie = "theme=dark; " + log_in() + "; config-center-other=x";
  EXPECT_EQ(json_body(by_cookie(Method::get, "/v1/whoami", cookie)).at("name").as_string(), "ann");
  EXPECT_EQ(json_body(by_cookie(Method::get, "/v1/whoami?min_revision=1", cookie)).at("name").as_string(), "ann");
  EXPECT_EQ(json_body(by_cookie(Method::get, "/v1/session", cookie)).at("user").at("name").as_string(), "ann");
  EXPECT_EQ(json_body(by_cookie(Method::get, "/v1/session?min_revision=1", cookie)).at("user").at("name").as_string(),
            "ann");
  EXPECT_EQ(by_cookie(Method::post, "/v1/watch", cookie, R"({"items":[{"address":"dev/a/b/c"}]})").status, 200u);
}

TEST_F(SessionApi, ReadsAConfigWithTheCookie) {
  api.node.change_grant("ann", {.role = Role::viewer, .scope = {}});
  ASSERT_EQ(api.put("/v1/configs/dev/a/b/c.txt", "content").status, 201u);
  const std::string cookie = log_in();
  EXPECT_EQ(by_cookie(Method::get, "/v1/configs/dev/a/b/c.txt", cookie).body(), "content");
  EXPECT_EQ(by_cookie(Method::get, "/v1/configs/dev/a/b/c.txt?release=1", cookie).body(), "content");
  EXPECT_EQ(by_cookie(Method::get, "/v1/configs/dev/a/b/c.txt", "config-center-other=x").status, 401u);
}

TEST_F(SessionApi, ReadsPublishedContentWhereAnonymousClientsGetAGrayRelease) {
  service::ServiceContext& services = api.node.services();
  identity::UserDirectory::Snapshot content;
  content.users.assign(services.user_directory->users().begin(), services.user_directory->users().end());
  identity::AuthPolicy policy = services.user_directory->auth_policy();
  policy.allow_anonymous_read = true;
  service::replace_user_directory(services,
                                  std::make_shared<const identity::UserDirectory>(std::move(content), policy));
  api.node.change_grant("ann", {.role = Role::viewer, .scope = {}});
  ASSERT_EQ(api.put("/v1/configs/dev/a/b/c.txt", "published").status, 201u);
  ASSERT_EQ(
      api.post("/v1/changes", R"({"edits":[{"address":"dev/a/b/c.txt","content":"gray"}],"targeting":{}})", kSentAsJson)
          .status,
      201u);
  EXPECT_EQ(api.get("/v1/configs/dev/a/b/c.txt", {}, "").body(), "gray");
  EXPECT_EQ(by_cookie(Method::get, "/v1/configs/dev/a/b/c.txt", log_in()).body(), "published");
}

TEST_F(SessionApi, PrefersTheAuthorizationHeader) {
  const http::Response response = api.get("/v1/whoami", {{"Cookie", log_in()}});
  EXPECT_EQ(json_body(response).at("name").as_string(), "admin");
}

TEST_F(SessionApi, RequiresAHeaderForChangesWithTheCookie) {
  const std::string cookie = log_in();
  for (const Method method : {Method::post, Method::put, Method::delete_}) {
    const char* target = method == Method::post ? "/v1/watch" : "/v1/users/ann";
    const http::Response rejection = api.send(method, target, "{}", {{"Cookie", cookie}}, "");
    EXPECT_EQ(rejection.status, 403u);
    EXPECT_THAT(std::string(rejection.body()), HasSubstr("X-Requested-With: config-center-console"));
  }
  EXPECT_EQ(api.send(Method::delete_, "/v1/session", "", {{"Cookie", cookie}}, "").status, 403u);
  EXPECT_EQ(by_cookie(Method::get, "/v1/whoami", cookie).status, 200u) << "still logged in";
  const auto records = api.node.audit_records({.action = "authenticate"});
  ASSERT_FALSE(records.empty());
  EXPECT_EQ(records.front().outcome, "permission_denied");
}

TEST_F(SessionApi, RejectsThePageOfAnotherUser) {
  ASSERT_EQ(api.put("/v1/users/王芳", R"({"password":"password of wang"})").status, 201u);
  const http::Response response = api.send(
      Method::post, "/v1/session", R"({"username":"王芳","password":"password of wang"})", kSentAsJson, std::string());
  const std::string cookie = extract_cookie(response);
  const auto request_as = [&](const char* user) {
    return api.get("/v1/whoami", {{"Cookie", cookie}, {"X-Config-User", user}}, "");
  };
  EXPECT_EQ(request_as("%E7%8E%8B%E8%8A%B3").status, 200u);
  EXPECT_EQ(request_as("ann").status, 401u);
  EXPECT_THAT(std::string(request_as("ann").body()), HasSubstr("王芳"));
  EXPECT_EQ(request_as("%").status, 400u);
  EXPECT_EQ(api.get("/v1/configs", {{"X-Config-User", "ann"}}, "").status, 401u) << "no cookie any more";
}

TEST_F(SessionApi, RenewsTheCookieForTheFullDuration) {
  const std::string first = log_in();
  api.node.clock().advance(std::chrono::hours(23));
  const http::Response response = by_cookie(Method::put, "/v1/session", first);
  EXPECT_EQ(response.status, 200u);
  const std::string second = extract_cookie(response);
  EXPECT_NE(second, first);
  api.node.clock().advance(std::chrono::hours(2));
  EXPECT_EQ(by_cookie(Method::get, "/v1/whoami", first).status, 401u);
  EXPECT_EQ(by_cookie(Method::get, "/v1/whoami", second).status, 200u);
}

TEST_F(SessionApi, IsNotRenewedForADisabledUser) {
  const std::string cookie = log_in();
  ASSERT_EQ(api.put("/v1/users/ann", R"({"disabled":true})").status, 200u);
  EXPECT_EQ(by_cookie(Method::put, "/v1/session", cookie).status, 401u);
  EXPECT_TRUE(json_body(by_cookie(Method::get, "/v1/session", cookie)).at("user").is_null());
}

TEST_F(SessionApi, EndsAtLogoutAlsoIfRepeated) {
  const std::string cookie = log_in();
  for (int i = 0; i < 2; ++i) {
    const http::Response response = by_cookie(Method::delete_, "/v1/session", cookie);
    EXPECT_EQ(response.status, 204u);
    EXPECT_THAT(std::string(response.header("Set-Cookie")), HasSubstr("=; Path=/; Max-Age=0;"));
    EXPECT_EQ(by_cookie(Method::get, "/v1/whoami", cookie).status, 401u);
  }
}

TEST_F(SessionApi, AcceptsTheCookieOnlyForThisApi) {
  http::Request request;
  request.add_header("Cookie", log_in());
  for (const auto& [target, taken] : {std::pair{"/v1/whoami", true}, {"/apollo/dev/configs", false}, {"/", false}}) {
    request.target = target;
    EXPECT_EQ(extract_authorization(api.node.services(), request).value().header_value().starts_with("Bearer ey"),
              taken)
        << target;
  }
}

}  // namespace
}  // namespace cc::api::native
