#include "server/api/nacos/name_mapping.h"

#include <gtest/gtest.h>

#include "server/service/test_node.h"

namespace cc::api::nacos {
namespace {

TEST(NacosNames, RejectsNamesThatNacosRejects) {
  service::TestNode node;
  for (const ConfigId& invalid : {ConfigId{.tenant = "", .group = "", .data_id = "a"}, ConfigId{"", "g", ""},
                                  ConfigId{"", "g", "a/b"}, ConfigId{"a b", "g", "a"}, ConfigId{"", "g", ".."}}) {
    const auto address = resolve_config_id(node.services(), invalid);
    ASSERT_FALSE(address) << invalid.data_id;
    EXPECT_EQ(address.error().code, Code::invalid_argument);
  }
}

}  // namespace
}  // namespace cc::api::nacos
