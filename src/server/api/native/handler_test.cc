#include "server/api/native/handler.h"

#include <gmock/gmock.h>

#include "server/api/native/test_api.h"

namespace cc::api::native {
namespace {

using testing::HasSubstr;

http::Request request_with(std::string body) {
  http::Request request;
  request.body = std::move(body);
  return request;
}

TEST(JsonBody, IsAnObject) {
  EXPECT_EQ(parse_json_body(request_with(R"({"a":1})"))->at("a").as_int64(), 1);
  EXPECT_TRUE(parse_json_body(request_with(""))->empty());
  for (const char* body : {"[]", "1", "{", "{\"\xff\":1}"}) {
    const auto rejection = parse_json_body(request_with(body));
    ASSERT_FALSE(rejection) << body;
    EXPECT_EQ(rejection.error().code, Code::invalid_argument) << body;
  }
}

TEST(JsonBody, RejectsLargeBodiesWithoutParsing) {
  const auto rejection = parse_json_body(request_with(R"({"a":")" + std::string(100, 'x')), {.max_bytes = 100});
  ASSERT_FALSE(rejection);
  EXPECT_EQ(http::Response::error(rejection.error(), "").status, 413u);
  EXPECT_TRUE(parse_json_body(request_with(R"({"a":")" + std::string(92, 'x') + R"("})"), {.max_bytes = 100}));
}

TEST(JsonBody, RejectsBodiesWithTooManyValuesWithoutParsing) {
  std::string many = R"({"a":[)";
  for (int i = 0; i < 1'000'000; ++i)
    many += "[],";
  const auto rejection = parse_json_body(request_with(many), {.max_bytes = many.size()});
  ASSERT_FALSE(rejection);
  EXPECT_THAT(rejection.error().message, HasSubstr("1000 values")) << "and not that it is no JSON";

  EXPECT_TRUE(parse_json_body(request_with(R"({"a":[1,{"b":2}],"c":3})"), {.max_values = 6}));
  EXPECT_FALSE(parse_json_body(request_with(R"({"a":[1,{"b":2}],"c":3})"), {.max_values = 5}));
  EXPECT_TRUE(parse_json_body(request_with(R"({"a":"[{,\",[{\\"})"), {.max_values = 2}))
      << "what strings say does not count";
}

TEST(Query, RejectsRepeatedParameters) {
  http::Request request;
  request.target = "/v1/users?limit=1&cursor=x";
  EXPECT_TRUE(validate_query_parameters(request, {"limit", "cursor"}));
  request.target = "/v1/users?limit=1&limit=2";
  const auto rejection = validate_query_parameters(request, {"limit", "cursor"});
  ASSERT_FALSE(rejection);
  EXPECT_EQ(rejection.error().code, Code::invalid_argument);
  EXPECT_THAT(rejection.error().message, HasSubstr("limit"));
}

http::Request upload() {
  http::Request request;
  request.method = http::Method::put;
  request.target = "/v1/configs/dev/a/b/c";
  request.remote_address = "10.0.0.1";
  request.route_pattern = "/v1/configs/{env}/{app}/{cluster}/{name...}";
  request.request_id = "upload";
  return request;
}

TEST(AdmitLargeBody, AcceptsKnownCallersAndRecordsOthers) {
  TestApi api;
  service::ServiceContext& services = api.node.services();
  EXPECT_TRUE(admit_large_body(services, upload(), api.node.make_bearer_token("admin")));
  for (const char* invalid : {"", "Bearer nonsense"}) {
    const auto rejection = admit_large_body(services, upload(), invalid);
    ASSERT_FALSE(rejection);
    EXPECT_EQ(rejection.error().code, Code::unauthenticated);
  }
  const auto records = api.node.audit_records({.action = "authenticate"});
  ASSERT_FALSE(records.empty());
  std::uint64_t refusals = 0;
  for (const AuditRecord& record : records)
    refusals += record.attempt_count;  // equal refusals share a record if they were written together
  EXPECT_EQ(refusals, 2u);
  EXPECT_EQ(records[0].target, "PUT /v1/configs/{env}/{app}/{cluster}/{name...}");
  EXPECT_EQ(records[0].request_id, "upload");
}

TEST(AdmitLargeBody, AcceptsAnonymousCallersWithReadAccess) {
  TestApi api;
  service::ServiceContext& services = api.node.services();
  services.user_directory = std::make_shared<const identity::UserDirectory>(
      identity::UserDirectory::Snapshot{}, identity::AuthPolicy{.allow_anonymous_read = true});
  EXPECT_TRUE(admit_large_body(services, upload(), ""));
  EXPECT_FALSE(admit_large_body(services, upload(), "Bearer nonsense"));
}

}  // namespace
}  // namespace cc::api::native
