#include "base/log.h"

#include <boost/json.hpp>
#include <gmock/gmock.h>

namespace cc {
namespace {

using testing::EndsWith;

constexpr Logger kLog{"test"};

std::string logged(LogFormat style, const std::string& value) {
  set_log_format(style);
  testing::internal::CaptureStderr();
  kLog.info("said", {{"value", value}});
  std::string line = testing::internal::GetCapturedStderr();
  set_log_format(LogFormat::automatic);
  return line;
}

TEST(Log, EscapesControlCharactersInText) {
  EXPECT_THAT(logged(LogFormat::text, "plain"), EndsWith(" info  test: said value=plain\n"));
  EXPECT_THAT(logged(LogFormat::text, "two \"words\""), EndsWith(" value=\"two \\\"words\\\"\"\n"));
  EXPECT_THAT(logged(LogFormat::text, ""), EndsWith(" value=\"\"\n"));
  EXPECT_THAT(logged(LogFormat::text, "\x1b[31mred\xc2\x9b\r\n\xff"),
              EndsWith(" value=\\x1B[31mred\\xC2\\x9B\\x0D\\x0A\\xFF\n"));
}

TEST(Log, WritesValidJsonForAnyBytes) {
  const auto logged_value = [](const std::string& line) { return boost::json::parse(line).at("value").as_string(); };
  EXPECT_EQ(logged_value(logged(LogFormat::json, "配置\n")), "配置\n");
  EXPECT_EQ(logged_value(logged(LogFormat::json, "/v1/\xff")), "/v1/\\xFF");
}

}  // namespace
}  // namespace cc
