#include "server/service/cluster/instances.h"

#include <gmock/gmock.h>

#include "server/service/cluster/test_instances.h"

namespace cc::service {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

constexpr Wall kNow{std::chrono::hours(24)};

Instance reader(std::string key, std::string address, Version version, Wall seen = kNow) {
  return {.key = std::move(key),
          .address = std::move(address),
          .client = "java",
          .protocol = "apollo",
          .version = version,
          .revision = version,
          .seen = seen};
}

TEST(Instances, HaveTheVersionThatTheyReadLast) {
  Instances instances;
  instances.note(reader("dev/a", "10.0.0.2", 1));
  instances.note(reader("dev/a", "10.0.0.1", 1));
  instances.note(reader("dev/ab", "10.0.0.1", 1));
  instances.note(reader("dev/a", "10.0.0.2", 2));
  EXPECT_THAT(instances_in(instances, "dev/a", false, kNow),
              ElementsAre(reader("dev/a", "10.0.0.1", 1), reader("dev/a", "10.0.0.2", 2)));
  EXPECT_EQ(instances_in(instances, "dev/", true, kNow).size(), 3u);
}

TEST(Instances, AreDistinguishedByTheAddressThatSelectsTheirGrayRelease) {
  Instances instances;
  for (const std::string_view own : {"10.0.0.1", "fd00::7"}) {
    Instance instance = reader("dev/a", "192.0.2.1", 1);  // the load balancer
    instance.who = identify("", "", own);
    instances.note(std::move(instance));
  }
  const auto listed = instances_in(instances, "dev/a", false, kNow);
  ASSERT_EQ(listed.size(), 2u);
  EXPECT_EQ(listed[0].address, "10.0.0.1");
  EXPECT_EQ(listed[1].address, "fd00::7");
}

TEST(Instances, AreForgottenAfterTheirLastRequest) {
  Instances instances(2);
  instances.note(reader("dev/a", "10.0.0.1", 1));
  instances.note(reader("dev/a", "10.0.0.2", 1));
  instances.note(reader("dev/a", "10.0.0.3", 1));  // replaces the first
  EXPECT_EQ(instances_in(instances, "dev/a", false, kNow).size(), 2u);
  const Wall later = kNow + Instances::kForgottenAfter + std::chrono::minutes(1);
  EXPECT_THAT(instances_in(instances, "dev/a", false, later), IsEmpty());
  instances.note(reader("dev/a", "10.0.0.3", 1, later));
  EXPECT_THAT(instances_in(instances, "dev/a", false, later), ElementsAre(reader("dev/a", "10.0.0.3", 1, later)));
}

TEST(Instances, TakeRoomFromTheOwnerThatHasMost) {
  Instances instances(4);
  instances.note(reader("dev/bill", "10.0.0.1", 1), "bill");
  for (int i = 0; i < 10; ++i)
    instances.note(reader("dev/shop", "10.0.1." + std::to_string(i), 1), "shop");
  instances.note(reader("dev/shop", "10.0.1.7", 2), "shop");  // is no longer the oldest
  instances.note(reader("dev/bill", "10.0.0.2", 1), "bill");
  EXPECT_THAT(instances_in(instances, "dev/", true, kNow),
              ElementsAre(reader("dev/bill", "10.0.0.1", 1), reader("dev/bill", "10.0.0.2", 1),
                          reader("dev/shop", "10.0.1.7", 2), reader("dev/shop", "10.0.1.9", 1)));
}

TEST(RecentReads, ReportAgainAfterASecondOrForAnotherRelease) {
  RecentReads reads;
  const int reader = 0;
  Release release;
  release.key_text = "dev/shop/default/a.yaml";
  release.revision = 2;
  const Release copy = release;
  Release next = release;
  next.revision = 3;
  EXPECT_TRUE(reads.is_due(&reader, release, kNow));
  EXPECT_FALSE(reads.is_due(&reader, copy, kNow));
  EXPECT_TRUE(reads.is_due(&reader, next, kNow));
  EXPECT_TRUE(reads.is_due(&reader, release, kNow + std::chrono::seconds(1)));
}

}  // namespace
}  // namespace cc::service
