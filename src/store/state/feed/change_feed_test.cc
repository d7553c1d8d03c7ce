#include "store/state/feed/change_feed.h"

#include <numeric>

#include "base/crypto/crypto.h"
#include "store/state/state_fixture.h"

namespace cc::state {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;
using testing::SizeIs;

class Feeds : public StateTest {
 protected:
  explicit Feeds(StateOptions options = {}) : StateTest(options) {}

  FeedBatch read(const FeedPosition& after = {}, const FeedReadOptions& limits = {}) {
    auto batch = feed.read_batch(after, limits, {});
    EXPECT_TRUE(batch) << batch.error().message;
    return batch.value_or(FeedBatch());
  }
  static std::vector<std::string> contents(const FeedBatch& batch) {
    std::vector<std::string> found;
    for (const FeedRelease& entry : batch.releases)
      found.push_back(entry.release->deleted ? "(deleted)" : entry.release->content.unchecked_bytes());
    return found;
  }
  static std::vector<std::uint64_t> ids(const FeedBatch& batch) {
    std::vector<std::uint64_t> found;
    for (const AuditRecord& record : batch.audit_records)
      found.push_back(record.id);
    return found;
  }
  static std::string actions(const FeedBatch& batch) {
    std::string found;
    for (const AuditRecord& record : batch.audit_records)
      found += record.action + " ";
    return found;
  }
  void attempt() {
    log::Command command = commands.make_command();
    auto& record = *command.mutable_record_audit()->add_records();
    record.set_action("login");
    record.set_outcome("unauthenticated");
    run_ok(command);
  }

  ChangeFeed feed{file};
};

// The edge copy would serve an old content, and both copies would report a lag of years.
TEST_F(Feeds, MarkImportedHistoryAndGiveTheTimeOfItsCommit) {
  log::Command command = commands.publish("dev/shop/default/a.txt", "new");
  log::PublishConfigs::Item& current = *command.mutable_publish_configs()->mutable_configs(0);
  current.mutable_origin()->set_author("apollo/li");
  current.mutable_origin()->set_time_ms(1);
  log::PublishConfigs::Item& earlier = *current.add_history();
  *earlier.mutable_origin() = current.origin();
  earlier.set_content("old");
  earlier.set_sha256(sha256_hex("old"));
  run_ok(command);

  const FeedBatch batch = read();
  ASSERT_THAT(contents(batch), ElementsAre("old", "new"));
  EXPECT_TRUE(batch.releases[0].history_only);
  EXPECT_FALSE(batch.releases[1].history_only);
  for (const FeedRelease& entry : batch.releases) {
    EXPECT_EQ(entry.release->published_at.time_since_epoch().count(), 1);
    EXPECT_EQ(entry.committed_at.time_since_epoch().count(), command.time_ms());
  }
}

TEST_F(Feeds, ReturnReleasesAndAuditRecordsInCommitOrder) {
  run_ok(commands.publish(kTestConfigAddress, "a: 1\n"));
  attempt();
  run_ok(commands.publish(kOtherTestConfigAddress, "b: 1\n"));
  run_ok(commands.publish(kTestConfigAddress, "a: 2\n"));
  run_ok(commands.delete_config(kOtherTestConfigAddress));
  const auto batch = read();
  EXPECT_THAT(contents(batch), ElementsAre("a: 1\n", "b: 1\n", "a: 2\n", "(deleted)"));
  EXPECT_EQ(batch.releases.back().release->address_text, kOtherTestConfigAddress);
  std::vector<std::uint64_t> numbers(batch.audit_records.size());
  std::iota(numbers.begin(), numbers.end(), 1);
  EXPECT_EQ(ids(batch), numbers);
  EXPECT_EQ(actions(batch),
            "initialize application.create cluster.create config.publish login config.publish config.publish "
            "config.delete ");
  EXPECT_TRUE(batch.is_caught_up());
  EXPECT_EQ(batch.revision, revision());
  EXPECT_FALSE(batch.cluster_id.empty());
}

TEST_F(Feeds, ContinueAtTheirPosition) {
  run_ok(commands.publish(kTestConfigAddress, "a: 1\n"));
  const auto first = read();
  EXPECT_THAT(contents(read(first.end_position)), IsEmpty());
  run_ok(commands.publish(kTestConfigAddress, "a: 2\n"));
  const auto second = read(first.end_position);
  EXPECT_THAT(contents(second), ElementsAre("a: 2\n"));
  EXPECT_THAT(second.audit_records, SizeIs(1));
}

TEST_F(Feeds, ReturnOnlyCommittedChanges) {
  run_ok(commands.publish(kTestConfigAddress, "a: 1\n"));
  const auto before = read();
  apply(commands.publish(kTestConfigAddress, "a: 2\n"));
  EXPECT_EQ(read(before.end_position).head_position, before.head_position);
}

TEST_F(Feeds, LimitTheSizeAndReportTheLastCompleteRevision) {
  log::Command both = commands.make_command();
  TestCommandFactory::add_config(*both.mutable_publish_configs(), kTestConfigAddress, "a: 1\n");
  TestCommandFactory::add_config(*both.mutable_publish_configs(), kOtherTestConfigAddress, "b: 1\n");
  const auto shared_revision = run_ok(both).revision();
  run_ok(commands.publish(kTestConfigAddress, "a: 2\n"));

  const auto half = read({}, {.max_releases = 1});
  EXPECT_THAT(contents(half), ElementsAre("a: 1\n"));
  EXPECT_EQ(half.revision, shared_revision - 1);
  EXPECT_FALSE(half.is_caught_up());
  EXPECT_THAT(contents(read({}, {.max_bytes = 7})), ElementsAre("a: 1\n")) << "one at least, and none beyond the bytes";
  const auto rest = read(half.end_position, {.max_releases = 1});
  EXPECT_THAT(contents(rest), ElementsAre("b: 1\n"));
  EXPECT_EQ(rest.revision, shared_revision - 1) << "more might be of the same revision";
  EXPECT_TRUE(read(rest.end_position, {.max_releases = 1}).is_caught_up());
  EXPECT_EQ(read({}, {.max_audit_records = 1}).revision, 0u) << "more may be of the first revision";
}

TEST_F(Feeds, ReturnAllPlacesIfSomeMayHaveChanged) {
  const auto first = read();
  ASSERT_TRUE(first.hierarchy);
  EXPECT_THAT(first.hierarchy->environments, SizeIs(3));
  run_ok(commands.publish(kTestConfigAddress, "a: 1\n"));
  const auto created = read(first.end_position);
  ASSERT_TRUE(created.hierarchy);
  EXPECT_THAT(created.hierarchy->clusters, SizeIs(1));
  EXPECT_THAT(created.hierarchy->applications, SizeIs(1));
  run_ok(commands.publish(kTestConfigAddress, "a: 2\n"));
  EXPECT_FALSE(read(created.end_position).hierarchy);
}

TEST_F(Feeds, AreEmptyForAReaderAheadOfThisState) {
  const auto batch = read({.release_id = 100, .audit_id = 200});
  EXPECT_TRUE(batch.is_caught_up());
  EXPECT_EQ(batch.end_position, (FeedPosition{100, 200}));
}

TEST_F(Feeds, ReturnPublishedConfigs) {
  run_ok(commands.publish(kTestConfigAddress, "a: 1\n"));
  run_ok(commands.publish(kOtherTestConfigAddress, "b: 1\n"));
  run_ok(commands.publish(kTestConfigAddress, "a: 2\n"));
  run_ok(commands.delete_config(kOtherTestConfigAddress));
  std::vector<std::string> found;
  const auto end_position = feed.for_each_published_config(
      [&](const FeedRelease& entry) -> Result<> {
        found.push_back(entry.release->content.unchecked_bytes());
        return {};
      },
      {});
  ASSERT_TRUE(end_position);
  EXPECT_THAT(found, ElementsAre("a: 2\n"));
  EXPECT_EQ(*end_position, read().head_position);
}

class TruncatedFeeds : public Feeds {
 protected:
  TruncatedFeeds() : Feeds({.max_releases_per_config = 2}) {}
};

TEST_F(TruncatedFeeds, SkipDeletedHistory) {
  for (int i = 1; i <= 4; ++i)
    run_ok(commands.publish(kTestConfigAddress, "a: " + std::to_string(i) + "\n"));
  EXPECT_THAT(contents(read()), ElementsAre("a: 3\n", "a: 4\n"));
  EXPECT_THAT(contents(read({.release_id = 1})), ElementsAre("a: 3\n", "a: 4\n"));
}

}  // namespace
}  // namespace cc::state
