#include "store/state/feed/change_feed.h"
#include "store/state/state_fixture.h"

namespace cc::state {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;
using testing::SizeIs;
using namespace std::chrono_literals;

class HistoryRetention : public StateTest {
 protected:
  explicit HistoryRetention(StateOptions options = {}) : StateTest(options) {
    for (int i = 1; i <= 4; ++i)
      run_ok(commands.publish(kTestConfigAddress, "a: " + std::to_string(i) + "\n"));
    run_ok(commands.publish(kOtherTestConfigAddress, "b: 1\n"));
    run_ok(commands.delete_config(kOtherTestConfigAddress));
  }

  log::Command purge(std::initializer_list<std::uint64_t> releases, std::uint64_t audit_until = 0) {
    log::Command command = commands.make_command();
    auto& op = *command.mutable_purge_history();
    for (const auto id : releases)
      op.add_releases(id);
    op.set_max_audit_id(audit_until);
    return command;
  }
  static log::Command with_archive(log::Command command, std::uint64_t release, std::uint64_t audit) {
    auto& op = *command.mutable_purge_history();
    op.set_archive_enabled(true);
    op.set_archived_release(release);
    op.set_archived_audit(audit);
    return command;
  }
  std::vector<std::uint64_t> releases() {
    std::vector<std::uint64_t> found;
    for (const auto& entry : ChangeFeed(file).read_batch({}, {}, {}).value().releases)
      found.push_back(entry.id);
    return found;
  }
  std::vector<std::uint64_t> audit_ids() {
    std::vector<std::uint64_t> found;
    for (const auto& entry : ChangeFeed(file).read_batch({}, {}, {}).value().audit_records)
      found.push_back(entry.id);
    return found;
  }
  Queries::PurgeCandidates forgettable(std::uint64_t versions, std::chrono::milliseconds audit = 100h,
                                       std::size_t limit = 1000) {
    return Queries(file)
        .find_purge_candidates({.max_releases_per_config = versions, .audit_ttl = audit}, Timestamp(), limit)
        .value();
  }
  log::Command at(std::chrono::milliseconds elapsed) {
    log::Command command = purge({});
    command.mutable_purge_history()->set_elapsed_ms(static_cast<std::uint64_t>(elapsed.count()));
    return command;
  }
};

TEST_F(HistoryRetention, ReturnsVersionsBeyondTheLimitOfEachConfig) {
  EXPECT_THAT(forgettable(2).release_ids, ElementsAre(1, 2));
  EXPECT_THAT(forgettable(2, 100h, 1).release_ids, SizeIs(1));
  EXPECT_THAT(forgettable(4).release_ids, IsEmpty());
  EXPECT_THAT(forgettable(1).release_ids, ElementsAre(1, 2, 3))
      << "the tombstone ends version 1 of the other, the newest";
}

TEST_F(HistoryRetention, DeletesOldVersionsButNeverTheLatest) {
  run_ok(purge({1, 2, 4, 5, 6}));
  EXPECT_THAT(releases(), ElementsAre(3, 4, 6)) << "4 is published, 6 is the tombstone that the config points to";
  EXPECT_EQ(find_release(kTestConfigAddress)->content.unchecked_bytes(), "a: 4\n");
}

TEST_F(HistoryRetention, FindsOldAuditRecordsByTheClockOfTheCluster) {
  const auto all = audit_ids();
  auto ahead = commands.publish(kTestConfigAddress, "a: 5\n");
  ahead.set_time_ms(kTestClockStartMs + std::chrono::milliseconds(24h * 365).count());
  run_ok(at(1h));
  run_ok(ahead);
  EXPECT_EQ(forgettable(100, 1h).max_audit_id, 0u) << "whatever time any record has";
  run_ok(at(2h));
  EXPECT_EQ(forgettable(100, 1h).max_audit_id, all.back());
  EXPECT_EQ(forgettable(100, 1h, 2).max_audit_id, all[1]);
  EXPECT_EQ(forgettable(100, 61min).max_audit_id, 0u);
}

TEST_F(HistoryRetention, DeletesOldAuditRecordsExceptTheLatestWhichContinuesTheNumbers) {
  const auto latest = audit_ids().back();
  run_ok(purge({}, latest));
  EXPECT_THAT(audit_ids(), ElementsAre(latest));
  reopen();
  run_ok(commands.publish(kTestConfigAddress, "a: 5\n"));
  EXPECT_THAT(audit_ids(), ElementsAre(latest, latest + 1));
}

TEST_F(HistoryRetention, LeavesNoTraceOfDeletedContent) {
  const auto was = revision();
  const auto records = audit_ids().size();
  run_ok(purge({1}));
  EXPECT_EQ(revision(), was);
  EXPECT_THAT(audit_ids(), SizeIs(records));
}

TEST_F(HistoryRetention, KeepsWhatTheArchiveHasNotConfirmed) {
  run_ok(with_archive(purge({}), 2, 3));
  EXPECT_THAT(forgettable(1).release_ids, ElementsAre(1, 2));
  run_ok(with_archive(at(1h), 2, 3));
  run_ok(with_archive(at(2h), 2, 3));
  EXPECT_EQ(forgettable(100, 1h).max_audit_id, 3u);
  run_ok(with_archive(purge({1, 2, 3}, 5), 6, 100));
  EXPECT_THAT(releases(), ElementsAre(3, 4, 5, 6)) << "3 was in the archive only after it was told the last time";
  EXPECT_EQ(audit_ids().front(), 4u);
  run_ok(purge({3}));
  EXPECT_THAT(releases(), ElementsAre(4, 5, 6));
}

class ArchivedHistoryRetention : public HistoryRetention {
 protected:
  ArchivedHistoryRetention() : HistoryRetention({.max_releases_per_config = 2}) {}
};

TEST_F(ArchivedHistoryRetention, KeepsMoreThanTheLimitWhileTheArchiveIsBehind) {
  EXPECT_THAT(releases(), ElementsAre(3, 4, 5, 6));
  run_ok(with_archive(purge({}), 0, 0));
  for (int i = 5; i <= 8; ++i)
    run_ok(commands.publish(kTestConfigAddress, "a: " + std::to_string(i) + "\n"));
  EXPECT_THAT(releases(), ElementsAre(3, 4, 5, 6, 7, 8, 9, 10));
  run_ok(with_archive(purge({}), 8, 100));
  run_ok(commands.publish(kTestConfigAddress, "a: 9\n"));
  EXPECT_THAT(releases(), ElementsAre(5, 6, 9, 10, 11)) << "5 and 6 are of the other config";
}

}  // namespace
}  // namespace cc::state
