#include "store/state/feed/projection_feed.h"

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
  explicit Feeds(Options options = {}) : StateTest(options) {}

  FeedBatch read(const FeedPosition& after = {}, const FeedLimits& limits = {}) {
    auto batch = feed.read(after, limits, {});
    EXPECT_TRUE(batch) << batch.error().message;
    return batch.value_or(FeedBatch());
  }
  static std::vector<std::string> contents(const FeedBatch& batch) {
    std::vector<std::string> found;
    for (const FeedRelease& each : batch.releases)
      found.push_back(each.release->deleted ? "(deleted)" : each.release->content.unguarded());
    return found;
  }
  static std::vector<std::uint64_t> ids(const FeedBatch& batch) {
    std::vector<std::uint64_t> found;
    for (const AuditRecord& record : batch.audits)
      found.push_back(record.id);
    return found;
  }
  static std::string actions(const FeedBatch& batch) {
    std::string found;
    for (const AuditRecord& record : batch.audits)
      found += record.action + " ";
    return found;
  }
  void attempt() {
    log::Command command = commands.make();
    auto& record = *command.mutable_record_audit()->add_records();
    record.set_action("login");
    record.set_outcome("unauthenticated");
    done(command);
  }

  ChangeFeed feed{file};
};

// The edge copy would serve an old content, and both copies would report a lag of years.
TEST_F(Feeds, MarkImportedHistoryAndGiveTheTimeOfItsCommit) {
  log::Command command = commands.publish("dev/shop/default/a.txt", "new");
  log::PublishConfigs::One& current = *command.mutable_publish_configs()->mutable_configs(0);
  current.mutable_origin()->set_author("apollo/li");
  current.mutable_origin()->set_time_ms(1);
  log::PublishConfigs::One& earlier = *current.add_earlier();
  *earlier.mutable_origin() = current.origin();
  earlier.set_content("old");
  earlier.set_sha256(sha256_hex("old"));
  done(command);

  const FeedBatch batch = read();
  ASSERT_THAT(contents(batch), ElementsAre("old", "new"));
  EXPECT_TRUE(batch.releases[0].is_only_history);
  EXPECT_FALSE(batch.releases[1].is_only_history);
  for (const FeedRelease& each : batch.releases) {
    EXPECT_EQ(each.release->time.time_since_epoch().count(), 1);
    EXPECT_EQ(each.committed.time_since_epoch().count(), command.time_ms());
  }
}

TEST_F(Feeds, ReturnReleasesAndAuditRecordsInCommitOrder) {
  done(commands.publish(kKey, "a: 1\n"));
  attempt();
  done(commands.publish(kOther, "b: 1\n"));
  done(commands.publish(kKey, "a: 2\n"));
  done(commands.remove(kOther));
  const auto batch = read();
  EXPECT_THAT(contents(batch), ElementsAre("a: 1\n", "b: 1\n", "a: 2\n", "(deleted)"));
  EXPECT_EQ(batch.releases.back().release->key_text, kOther);
  std::vector<std::uint64_t> numbers(batch.audits.size());
  std::iota(numbers.begin(), numbers.end(), 1);
  EXPECT_EQ(ids(batch), numbers);
  EXPECT_EQ(actions(batch),
            "initialize application.create cluster.create config.publish login config.publish config.publish "
            "config.delete ");
  EXPECT_TRUE(batch.all());
  EXPECT_EQ(batch.revision, revision());
  EXPECT_FALSE(batch.cluster_id.empty());
}

TEST_F(Feeds, ContinueAtTheirPosition) {
  done(commands.publish(kKey, "a: 1\n"));
  const auto first = read();
  EXPECT_THAT(contents(read(first.until)), IsEmpty());
  done(commands.publish(kKey, "a: 2\n"));
  const auto second = read(first.until);
  EXPECT_THAT(contents(second), ElementsAre("a: 2\n"));
  EXPECT_THAT(second.audits, SizeIs(1));
}

TEST_F(Feeds, ReturnOnlyCommittedChanges) {
  done(commands.publish(kKey, "a: 1\n"));
  const auto before = read();
  apply(commands.publish(kKey, "a: 2\n"));
  EXPECT_EQ(read(before.until).newest, before.newest);
}

TEST_F(Feeds, LimitTheSizeAndReportTheLastCompleteRevision) {
  log::Command both = commands.make();
  Commands::add(*both.mutable_publish_configs(), kKey, "a: 1\n");
  Commands::add(*both.mutable_publish_configs(), kOther, "b: 1\n");
  const auto revision_of_both = done(both).revision();
  done(commands.publish(kKey, "a: 2\n"));

  const auto half = read({}, {.releases = 1});
  EXPECT_THAT(contents(half), ElementsAre("a: 1\n"));
  EXPECT_EQ(half.revision, revision_of_both - 1);
  EXPECT_FALSE(half.all());
  EXPECT_THAT(contents(read({}, {.bytes = 7})), ElementsAre("a: 1\n")) << "one at least, and none beyond the bytes";
  const auto rest = read(half.until, {.releases = 1});
  EXPECT_THAT(contents(rest), ElementsAre("b: 1\n"));
  EXPECT_EQ(rest.revision, revision_of_both - 1) << "more might be of the same revision";
  EXPECT_TRUE(read(rest.until, {.releases = 1}).all());
  EXPECT_EQ(read({}, {.audits = 1}).revision, 0u) << "more may be of the first revision";
}

TEST_F(Feeds, ReturnAllPlacesIfSomeMayHaveChanged) {
  const auto first = read();
  ASSERT_TRUE(first.hierarchy);
  EXPECT_THAT(first.hierarchy->environments, SizeIs(3));
  done(commands.publish(kKey, "a: 1\n"));
  const auto made = read(first.until);
  ASSERT_TRUE(made.hierarchy);
  EXPECT_THAT(made.hierarchy->clusters, SizeIs(1));
  EXPECT_THAT(made.hierarchy->applications, SizeIs(1));
  done(commands.publish(kKey, "a: 2\n"));
  EXPECT_FALSE(read(made.until).hierarchy);
}

TEST_F(Feeds, AreEmptyForAReaderAheadOfThisState) {
  const auto batch = read({.release = 100, .audit = 200});
  EXPECT_TRUE(batch.all());
  EXPECT_EQ(batch.until, (FeedPosition{100, 200}));
}

TEST_F(Feeds, ReturnPublishedConfigs) {
  done(commands.publish(kKey, "a: 1\n"));
  done(commands.publish(kOther, "b: 1\n"));
  done(commands.publish(kKey, "a: 2\n"));
  done(commands.remove(kOther));
  std::vector<std::string> found;
  const auto until = feed.published(
      [&](const FeedRelease& each) -> Result<> {
        found.push_back(each.release->content.unguarded());
        return {};
      },
      {});
  ASSERT_TRUE(until);
  EXPECT_THAT(found, ElementsAre("a: 2\n"));
  EXPECT_EQ(*until, read().newest);
}

class TruncatedFeeds : public Feeds {
 protected:
  TruncatedFeeds() : Feeds({.keep_versions = 2}) {}
};

TEST_F(TruncatedFeeds, SkipDeletedHistory) {
  for (int i = 1; i <= 4; ++i)
    done(commands.publish(kKey, "a: " + std::to_string(i) + "\n"));
  EXPECT_THAT(contents(read()), ElementsAre("a: 3\n", "a: 4\n"));
  EXPECT_THAT(contents(read({.release = 1})), ElementsAre("a: 3\n", "a: 4\n"));
}

}  // namespace
}  // namespace cc::state
