// POST /v1/check: problems and completions for the content in an editor.
#include <gmock/gmock.h>

#include "base/test_errors.h"
#include "documents/formats/errors.h"
#include "server/api/native/test_api.h"

namespace cc::api::native {
namespace {

using testing::HasSubstr;
using testing::IsEmpty;
using testing::SizeIs;

class Check : public testing::Test {
 protected:
  boost::json::object check(const std::string& name, const std::string& content, const std::string& format = "") {
    const auto response = api.post("/v1/check", make_body(name, content, format));
    EXPECT_EQ(response.status, 200u) << response.body();
    return json_body(response);
  }
  static std::string make_body(const std::string& name, const std::string& content, const std::string& format = "") {
    boost::json::object body{{"address", "dev/shop/default/" + name}, {"content", content}};
    if (!format.empty()) body["format"] = format;
    return boost::json::serialize(body);
  }
  static std::string text(const boost::json::value& object, std::string_view member) {
    return std::string(object.at(member).as_string());
  }

  TestApi api;
};

TEST_F(Check, FindsNoProblemsInValidContent) {
  const auto checked = check("a.yaml", "a: 1\n");
  EXPECT_EQ(checked.at("format"), "yaml");
  EXPECT_THAT(checked.at("problems").as_array(), IsEmpty());
  EXPECT_EQ(api.get("/v1/configs/dev/shop/default/a.yaml").status, 404u) << "nothing is saved";
}

TEST_F(Check, ReportsErrorsWithPositionLikePublishing) {
  const std::string parse_error = "port: 1\nhost: a\nport: 2\n";
  const auto problems = check("a.yaml", parse_error).at("problems").as_array();
  ASSERT_THAT(problems, SizeIs(1));
  EXPECT_EQ(text(problems[0], "severity"), "error");
  EXPECT_EQ(problems[0].at("line"), 3);
  EXPECT_EQ(problems[0].at("column"), 1);
  EXPECT_EQ(text(problems[0], "reason"), english_message(errors::SyntaxDuplicateKey{.key = "port", .first_line = 1}));
  const auto rejection = json_body(api.put("/v1/configs/dev/shop/default/a.yaml", parse_error));
  EXPECT_EQ(text(problems[0], "message"), text(rejection.at("error"), "message"));
}

TEST_F(Check, UsesTheGivenFormatThenThatOfTheConfigThenThatOfTheName) {
  EXPECT_EQ(check("a.yaml", "{", "text").at("format"), "text");
  ASSERT_EQ(api.put("/v1/configs/dev/shop/default/a.yaml?format=json", "{}").status, 201u);
  EXPECT_EQ(check("a.yaml", "{}").at("format"), "json");
}

TEST_F(Check, ReportsSuspiciousContentAsWarning) {
  const auto problems = check("a.properties", "a=1\na=2\n").at("problems").as_array();
  ASSERT_THAT(problems, SizeIs(1));
  EXPECT_EQ(text(problems[0], "severity"), "warning");
  EXPECT_EQ(problems[0].at("line"), 2);
  EXPECT_THAT(text(problems[0], "message"), HasSubstr("a.properties: line 2, column 1: duplicate key"));

  ASSERT_EQ(api.put("/v1/configs/dev/shop/default/b", "x").status, 201u);
  const auto emptied = check("b", " \n").at("problems").as_array();
  ASSERT_THAT(emptied, SizeIs(1));
  EXPECT_EQ(text(emptied[0], "severity"), "warning");
  EXPECT_FALSE(emptied[0].as_object().contains("line"));
}

TEST_F(Check, ChecksLargeContent) {
  EXPECT_THAT(check("a.json", "[" + std::string(100'000, ' ') + "]").at("problems").as_array(), IsEmpty());
  EXPECT_THAT(check("a.json", "[" + std::string(100'000, ' ')).at("problems").as_array(), SizeIs(1));
  api.node.services().limits.max_content_bytes = 1000;
  const auto problems = check("a.json", std::string(1001, ' ')).at("problems").as_array();
  ASSERT_THAT(problems, SizeIs(1));
  EXPECT_THAT(text(problems[0], "message"), HasSubstr("server.max_content"));
}

TEST_F(Check, RequiresPermissionToEditDrafts) {
  api.node.create_user("vera", {{.role = Role::viewer, .scope = {}}});
  api.node.create_user("emil", {{.role = Role::developer, .scope = {.environment = "dev", .application = "shop"}}});
  const auto status = [&](const std::string& token) {
    return api.send(http::Method::post, "/v1/check", make_body("a", "x"), {}, token).status;
  };
  EXPECT_EQ(status(api.node.make_bearer_token("emil")), 200u);
  EXPECT_EQ(status(api.node.make_bearer_token("vera")), 403u);
  EXPECT_EQ(status(""), 401u);
}

TEST_F(Check, RejectsInvalidRequests) {
  for (const char* body : {"", "{}", R"({"address":"a","content":"x"})", R"({"address":"dev/a/b/c","content":1})",
                           R"({"address":"dev/a/b/c","format":"yml"})", R"({"address":"dev/a/b/c","save":true})"})
    EXPECT_EQ(api.post("/v1/check", body).status, 400u) << body;
}

}  // namespace
}  // namespace cc::api::native
