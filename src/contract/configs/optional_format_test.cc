#include <boost/json.hpp>
#include <gtest/gtest.h>

#include "contract/configs/check.h"

namespace cc::contract {
namespace {

TEST(WantedFormat, IsAbsentIfItIsEmpty) {
  const auto read = [](const char* format) {
    return from_json<CheckConfigRequest>(json::object{{"address", "dev/shop/default/a"}, {"format", format}},
                                         DecodeMode::strict);
  };
  EXPECT_FALSE(read("").value().format.has_value());
  EXPECT_TRUE(read("yaml").value().format == ConfigFormat::yaml);
  EXPECT_FALSE(read("yml2").has_value());
}

}  // namespace
}  // namespace cc::contract
