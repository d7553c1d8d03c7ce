#include "server/api/consul/request.h"

#include <gtest/gtest.h>

namespace cc::api::consul {
namespace {

using std::chrono::milliseconds;

TEST(GoDuration, ParsesDurationsOfGo) {
  EXPECT_EQ(parse_go_duration("55s"), milliseconds(55'000));
  EXPECT_EQ(parse_go_duration("60000ms"), milliseconds(60'000));
  EXPECT_EQ(parse_go_duration("1m30.5s"), milliseconds(90'500));
  EXPECT_EQ(parse_go_duration("1500µs"), milliseconds(1));
  EXPECT_EQ(parse_go_duration("0"), milliseconds(0));
  EXPECT_TRUE(parse_go_duration("99999999999999999999h"));
  for (const char* invalid : {"", "5", "s", "5x", "-5s", "1.2.3s", "5s5", ".s"})
    EXPECT_FALSE(parse_go_duration(invalid)) << invalid;
}

TEST(Authorization, IsAcceptedInThreePositions) {
  http::Request request;
  request.target = "/v1/kv/a";
  EXPECT_EQ(extract_authorization(request), "");
  request.add_header("Authorization", "Basic YTpi");
  EXPECT_EQ(extract_authorization(request), "") << "may be for a proxy";
  request.add_header("X-Consul-Token", "two");
  EXPECT_EQ(extract_authorization(request), "Bearer two");
  request.target = "/v1/kv/a?token=one";
  EXPECT_EQ(extract_authorization(request), "Bearer one");
}

}  // namespace
}  // namespace cc::api::consul
