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
  ChangeSet pass(std::chrono::milliseconds time) {
    for (const auto elapsed : {now_ + std::chrono::milliseconds(1), now_ + time}) {
      log::Command tick = commands.make_command();
      tick.mutable_purge_history()->set_elapsed_ms(static_cast<std::uint64_t>(elapsed.count()));
      run_ok(tick);
    }
    now_ += time;
    const auto old =
        queries
            .find_purge_candidates({.max_releases_per_config = 100, .audit_ttl = 100 * kAge, .history_ttl = kAge},
                                   Timestamp{}, 100)
            .value();
    log::Command purge = commands.make_command();
    purge.mutable_purge_history()->mutable_releases()->Assign(old.release_ids.begin(), old.release_ids.end());
    purge.mutable_purge_history()->mutable_tombstones()->Assign(old.tombstone_ids.begin(), old.tombstone_ids.end());
    purge.mutable_purge_history()->mutable_changes()->Assign(old.change_numbers.begin(), old.change_numbers.end());
    apply(purge);
    return commit();
  }

  std::vector<ReleaseNumber> release_numbers(const std::string& config) {
    std::vector<ReleaseNumber> all;
    for (const ReleaseInfo& entry : queries.list_releases(make_address(config), {}).value_or(Page<ReleaseInfo>()).items)
      all.push_back(entry.number);
    return all;
  }

 private:
  std::chrono::milliseconds now_{0};
};

TEST_F(HistoryAge, PurgesEndedChangesButNoTombstoneThatAnActiveOneEdits) {
  run_ok(commands.publish(kTestConfigAddress, "a: 1\n"));
  run_ok(commands.delete_config(kTestConfigAddress));
  run_ok(commands.open_change(kTestConfigAddress, "a: 2\n"));
  run_ok(commands.start_gray_release(kOtherTestConfigAddress, "b: 1\n", 100));
  run_ok(commands.stop_change(4));
  run_ok(commands.publish("prod/shop/default/latest.yaml", "c: 1\n"));
  EXPECT_THAT(pass(2 * kAge).purged_configs, testing::SizeIs(1)) << "the overlay of the config that never existed";
  EXPECT_FALSE(queries.get_change(4, {}));
  EXPECT_EQ(find_release(kOtherTestConfigAddress), nullptr);
  EXPECT_NE(find_release(kTestConfigAddress), nullptr);
  run_ok(commands.review_change(3, "close"));
  pass(2 * kAge);
  EXPECT_FALSE(queries.get_change(3, {}));
  EXPECT_EQ(find_release(kTestConfigAddress), nullptr);
}

TEST_F(HistoryAge, LimitsTheNumberOfEndedChangesUnlessTheArchiveLacksTheirEdits) {
  log::Command archive = commands.make_command();
  archive.mutable_purge_history()->set_archive_enabled(true);
  run_ok(archive);
  for (ChangeNumber number = 1; number <= 3; ++number) {
    run_ok(commands.start_gray_release(kTestConfigAddress, "a: " + std::to_string(number), 100));
    run_ok(commands.stop_change(number));
  }
  const auto candidates = [&] {
    return queries.find_purge_candidates({.max_changes_without_releases = 2}, {}, 100).value().change_numbers;
  };
  EXPECT_THAT(candidates(), testing::IsEmpty());
  archive.set_request_id("later");
  archive.mutable_purge_history()->set_archived_audit(1000);
  run_ok(archive);
  EXPECT_THAT(candidates(), testing::ElementsAre(1));
}

TEST_F(HistoryAge, KeepsEachReleaseThatWasPublishedWithinIt) {
  run_ok(commands.publish(kTestConfigAddress, "a: 1\n"));
  run_ok(commands.publish(kTestConfigAddress, "a: 2\n"));
  pass(kAge - std::chrono::hours(1));
  EXPECT_THAT(release_numbers(kTestConfigAddress), testing::ElementsAre(2, 1));
  run_ok(commands.publish(kTestConfigAddress, "a: 3\n"));
  pass(std::chrono::hours(2));
  EXPECT_THAT(release_numbers(kTestConfigAddress), testing::ElementsAre(3, 2));
  pass(100 * kAge);
  EXPECT_THAT(release_numbers(kTestConfigAddress), testing::ElementsAre(3));
}

TEST_F(HistoryAge, ForgetsADeletedConfigWhoseKeyThenBeginsAnew) {
  run_ok(commands.publish(kTestConfigAddress, "a: 1\n"));
  const Revision deleted = run_ok(commands.delete_config(kTestConfigAddress)).revision();
  EXPECT_THAT(pass(2 * kAge).purged_configs, testing::IsEmpty())
      << "the id of the newest release must not be used again";
  run_ok(commands.publish(kOtherTestConfigAddress, "a: 1\n"));
  EXPECT_EQ(pass(kAge).purged_configs.at(0).address, kTestConfigAddress);
  EXPECT_FALSE(find_release(kTestConfigAddress));
  EXPECT_EQ(queries.get_purge_watermark().value().revision, deleted);
  run_ok(commands.publish(kTestConfigAddress, "a: 2\n"));
  EXPECT_THAT(release_numbers(kTestConfigAddress), testing::ElementsAre(1));
}

TEST_F(HistoryAge, KeepsADeletedConfigWithADraft) {
  run_ok(commands.publish(kTestConfigAddress, "a: 1\n"));
  run_ok(commands.delete_config(kTestConfigAddress));
  run_ok(commands.save_draft(kTestConfigAddress, "a: 2\n"));
  run_ok(commands.publish(kOtherTestConfigAddress, "a: 1\n"));
  EXPECT_THAT(pass(2 * kAge).purged_configs, testing::IsEmpty());
  run_ok(commands.discard_draft(kTestConfigAddress));
  EXPECT_THAT(pass(kAge).purged_configs, testing::SizeIs(1));
}

TEST_F(HistoryAge, KeepsAConfigThatWasPublishedAgainMeanwhile) {
  run_ok(commands.publish(kTestConfigAddress, "a: 1\n"));
  run_ok(commands.delete_config(kTestConfigAddress));
  run_ok(commands.publish(kTestConfigAddress, "a: 2\n"));
  log::Command late = commands.make_command();
  late.mutable_purge_history()->add_releases(1);
  for (const std::uint64_t id : {2u, 3u})
    late.mutable_purge_history()->add_tombstones(id);
  run_ok(commands.publish(kOtherTestConfigAddress, "a: 1\n"));
  run_ok(late);
  EXPECT_EQ(find_release(kTestConfigAddress)->number, 2u);
}

}  // namespace
}  // namespace cc::state
