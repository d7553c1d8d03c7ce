#include "net/http/proxy/forwarded_headers.h"

#include <gmock/gmock.h>

#include "base/test_errors.h"
#include "net/http/proxy/proxy_hints.h"

namespace cc::http {
namespace {

constexpr std::string_view kList = "X-Forwarded-For", kElements = "Forwarded";

struct Field {
  std::string_view name, value;
};

// The client address of a request forwarded by the proxy 10.0.0.1; all of 10.… are trusted.
std::expected<std::string, RequestError> resolve_client(std::initializer_list<Field> fields) {
  Request request;
  for (const auto& [name, value] : fields)
    request.add_header(name, value);
  return resolve_client_ip("10.0.0.1", request, [](std::string_view address) { return address.starts_with("10."); });
}

TEST(ProxyTimeout, EndsAWaitEarlyEnoughForTheWayBack) {
  const auto allowed = [](std::string_view announced) {
    Request request;
    request.add_header("X-Envoy-Expected-Rq-Timeout-Ms", announced);
    return proxy_long_poll_timeout(request).value_or(std::chrono::milliseconds(-1)).count();
  };
  EXPECT_EQ(allowed("15000"), 13'000);
  EXPECT_EQ(allowed("1000"), 500);
  EXPECT_EQ(allowed("18446744073709551615"), 86'398'000);
  for (const char* none : {"", "0", "-1", "soon"})
    EXPECT_EQ(allowed(none), -1) << none;
}

TEST(Forwarded, UsesTheProxyAsTheClientWithoutAField) {
  EXPECT_EQ(resolve_client({}), "10.0.0.1");
  EXPECT_EQ(resolve_client({{"Via", "1.1 proxy"}}), "10.0.0.1");
}

TEST(Forwarded, UsesTheAddressThatTheLastProxyAdded) {
  EXPECT_EQ(resolve_client({{kList, "192.0.2.7"}}), "192.0.2.7");
  EXPECT_EQ(resolve_client({{kList, "8.8.8.8, 192.0.2.7"}}), "192.0.2.7") << "what stands before it anybody can write";
  EXPECT_EQ(resolve_client({{kList, "8.8.8.8"}, {kList, "192.0.2.7"}}), "192.0.2.7") << "the same in two fields";
  EXPECT_EQ(resolve_client({{kList, ""}, {kList, "192.0.2.7"}}), "192.0.2.7");
  EXPECT_EQ(resolve_client({{kElements, "for=8.8.8.8, for=192.0.2.7;proto=https;by=10.0.0.1"}}), "192.0.2.7");
}

TEST(Forwarded, SkipsTrustedProxies) {
  EXPECT_EQ(resolve_client({{kList, "8.8.8.8, 192.0.2.7, 10.0.0.3, 10.0.0.2"}}), "192.0.2.7");
  EXPECT_EQ(resolve_client({{kList, "10.0.0.4, 10.0.0.3"}}), "10.0.0.4") << "a client inside";
}

TEST(Forwarded, ParsesAllNotationsOfProxies) {
  EXPECT_EQ(resolve_client({{kList, "192.0.2.7:4711"}}), "192.0.2.7");
  EXPECT_EQ(resolve_client({{kList, "2001:DB8::0:7"}}), "2001:db8::7");
  EXPECT_EQ(resolve_client({{kList, "[2001:db8::7]:4711"}}), "2001:db8::7");
  EXPECT_EQ(resolve_client({{kList, "::ffff:192.0.2.7"}}), "192.0.2.7");
  EXPECT_EQ(resolve_client({{kElements, R"(proto=https;FOR="[2001:db8::7]:4711")"}}), "2001:db8::7");
  EXPECT_EQ(resolve_client({{kElements, R"(for="8.8.8.8, for=9.9.9.9", for=192.0.2.7;host="a,b;c")"}}), "192.0.2.7");
}

TEST(Forwarded, StopsAtAnUnnamedClient) {
  EXPECT_EQ(resolve_client({{kList, "8.8.8.8, unknown"}}), "10.0.0.1");
  EXPECT_EQ(resolve_client({{kList, "8.8.8.8, unknown, 10.0.0.2"}}), "10.0.0.2");
  EXPECT_EQ(resolve_client({{kElements, "for=8.8.8.8, for=_hidden"}}), "10.0.0.1");
  EXPECT_EQ(resolve_client({{kElements, "for=8.8.8.8, by=10.0.0.1"}}), "10.0.0.1");
  for (const std::string_view odd : {"", ",", "[", "[]", "\"", "for=\"", "for", ";;", "for=\"\\"}) {
    EXPECT_EQ(resolve_client({{kList, odd}}), "10.0.0.1") << odd;
    if (!odd.contains('"')) EXPECT_EQ(resolve_client({{kElements, odd}}), "10.0.0.1") << odd;
  }
}

TEST(Forwarded, CannotBeHiddenByAnOpenQuotationMark) {
  for (const std::string_view candidates : {"for=8.8.8.8;x=\"", "for=8.8.8.8;x=\"\\", "\""}) {
    for (const std::string_view added : {", for=192.0.2.7", ", for=\"[2001:db8::7]:4711\""}) {
      const auto client = resolve_client({{kElements, std::string(candidates) + std::string(added)}});
      ASSERT_FALSE(client) << *client;
      EXPECT_EQ(client.error().status, 400);
    }
  }
}

TEST(Forwarded, RejectsTwoFieldsThatDiffer) {
  EXPECT_EQ(resolve_client({{kList, "192.0.2.7"}, {kElements, "for=192.0.2.7"}}), "192.0.2.7");
  const auto refused = resolve_client({{kList, "192.0.2.7"}, {kElements, "for=10.0.0.9"}});
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().status, 400u);
  EXPECT_THAT(refused.error().error, HasReason("forwarded_headers_disagree", {{"proxy", "10.0.0.1"}}));
}

}  // namespace
}  // namespace cc::http
