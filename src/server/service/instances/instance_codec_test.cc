#include "server/service/instances/instance_codec.h"

#include <gtest/gtest.h>

#include "store/consensus/wire.h"

namespace cc::service {
namespace {

// Otherwise nodes would disagree about who reads a new config.
TEST(InstanceCodec, KeepsWhatASelectionPredictsFrom) {
  const MergeSelection sent{.cluster = "north",
                            .address_hashes = {1, 2},
                            .hidden_hashes = {3},
                            .names = {"db.yaml"},
                            .profiles = {"eu"},
                            .main_profiles = {"eu", "mq"},
                            .active_profiles = {"eu", "mq", "log"},
                            .listed_application = "shop"};
  const MergeSelectionPtr selection = std::make_shared<const MergeSelection>(sent);
  peer::InstancesResponse response;
  InstanceRecordEncoder(response, Timestamp{}, true)
      .add({.record_key =
                make_instance_record_key(make_prefix_record_address("prod/shop/north/", selection), "shop-1", "key:7"),
            .traits = std::make_shared<const ClientTraits>(),
            .selection = selection});

  const MergeSelectionPtr received = decode_instance_records(response, Timestamp{}).value().at(0).selection;
  ASSERT_NE(received, nullptr);
  EXPECT_EQ(*received, sent);
}

}  // namespace
}  // namespace cc::service
