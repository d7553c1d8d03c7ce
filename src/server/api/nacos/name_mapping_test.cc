#include "server/api/nacos/name_mapping.h"

#include <gtest/gtest.h>

#include "server/service/test_node.h"

namespace cc::api::nacos {
namespace {

TEST(NacosNames, RejectsNamesThatNacosRejects) {
  service::TestNode node;
  const NameMapping names(node.context());
  for (const Address& invalid : {Address{.tenant = "", .group = "", .data_id = "a"}, Address{"", "g", ""},
                                 Address{"", "g", "a/b"}, Address{"a b", "g", "a"}, Address{"", "g", ".."}}) {
    const auto key = names.key_of(invalid);
    ASSERT_FALSE(key) << invalid.data_id;
    EXPECT_EQ(key.error().code, Code::invalid_argument);
  }
}

}  // namespace
}  // namespace cc::api::nacos
