// Old releases and deleted configs end after the setting history.age.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "store/state/state_fixture.h"

namespace cc::state {
namespace {

class HistoryAge : public StateTest {
 protected:
  static constexpr std::chrono::hours kAge{10};

  // Lets the cluster's clock run on, and deletes what the leader would delete.
  Changes pass(std::chrono::milliseconds time) {
    for (const auto elapsed : {now_ + std::chrono::milliseconds(1), now_ + time}) {
      log::Command tick = commands.make();
      tick.mutable_forget_history()->set_elapsed_ms(static_cast<std::uint64_t>(elapsed.count()));
      done(tick);
    }
    now_ += time;
    const auto old = queries.forgettable({.versions = 100, .audit = 100 * kAge, .age = kAge}, Wall{}, 100).value();
    log::Command forget = commands.make();
    forget.mutable_forget_history()->mutable_releases()->Assign(old.releases.begin(), old.releases.end());
    forget.mutable_forget_history()->mutable_tombstones()->Assign(old.tombstones.begin(), old.tombstones.end());
    apply(forget);
    return commit();
  }

  std::vector<Version> versions_of(const std::string& config) {
    std::vector<Version> all;
    for (const ReleaseInfo& each : queries.history(key(config), {}).value_or(Page<ReleaseInfo>()).items)
      all.push_back(each.version);
    return all;
  }

 private:
  std::chrono::milliseconds now_{0};
};

TEST_F(HistoryAge, KeepsEachReleaseThatWasPublishedWithinIt) {
  done(commands.publish(kKey, "a: 1\n"));
  done(commands.publish(kKey, "a: 2\n"));
  pass(kAge - std::chrono::hours(1));
  EXPECT_THAT(versions_of(kKey), testing::ElementsAre(2, 1));
  done(commands.publish(kKey, "a: 3\n"));
  pass(std::chrono::hours(2));
  EXPECT_THAT(versions_of(kKey), testing::ElementsAre(3, 2));
  pass(100 * kAge);
  EXPECT_THAT(versions_of(kKey), testing::ElementsAre(3));
}

TEST_F(HistoryAge, ForgetsADeletedConfigWhoseKeyThenBeginsAnew) {
  done(commands.publish(kKey, "a: 1\n"));
  const Revision deleted = done(commands.remove(kKey)).revision();
  EXPECT_THAT(pass(2 * kAge).forgotten, testing::IsEmpty()) << "the id of the newest release must not be used again";
  done(commands.publish(kOther, "a: 1\n"));
  EXPECT_EQ(pass(kAge).forgotten.at(0).key, kKey);
  EXPECT_FALSE(release(kKey));
  EXPECT_EQ(queries.forgotten().value().revision, deleted);
  done(commands.publish(kKey, "a: 2\n"));
  EXPECT_THAT(versions_of(kKey), testing::ElementsAre(1));
}

TEST_F(HistoryAge, KeepsADeletedConfigWithADraft) {
  done(commands.publish(kKey, "a: 1\n"));
  done(commands.remove(kKey));
  done(commands.save_draft(kKey, "a: 2\n"));
  done(commands.publish(kOther, "a: 1\n"));
  EXPECT_THAT(pass(2 * kAge).forgotten, testing::IsEmpty());
  done(commands.discard_draft(kKey));
  EXPECT_THAT(pass(kAge).forgotten, testing::SizeIs(1));
}

TEST_F(HistoryAge, KeepsAConfigThatWasPublishedAgainMeanwhile) {
  done(commands.publish(kKey, "a: 1\n"));
  done(commands.remove(kKey));
  done(commands.publish(kKey, "a: 2\n"));
  log::Command late = commands.make();
  late.mutable_forget_history()->add_releases(1);
  for (const std::uint64_t id : {2u, 3u})
    late.mutable_forget_history()->add_tombstones(id);
  done(commands.publish(kOther, "a: 1\n"));
  done(late);
  EXPECT_EQ(release(kKey)->version, 2u);
}

}  // namespace
}  // namespace cc::state
