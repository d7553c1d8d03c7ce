#include "store/state/feed/projection_feed.h"
#include "store/state/state_fixture.h"

namespace cc::state {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;
using testing::SizeIs;
using namespace std::chrono_literals;

class HistoryRetention : public StateTest {
 protected:
  explicit HistoryRetention(Options options = {}) : StateTest(options) {
    for (int i = 1; i <= 4; ++i)
      done(commands.publish(kKey, "a: " + std::to_string(i) + "\n"));
    done(commands.publish(kOther, "b: 1\n"));
    done(commands.remove(kOther));
  }

  log::Command forget(std::initializer_list<std::uint64_t> releases, std::uint64_t audit_until = 0) {
    log::Command command = commands.make();
    auto& what = *command.mutable_forget_history();
    for (const auto id : releases)
      what.add_releases(id);
    what.set_audit_until(audit_until);
    return command;
  }
  static log::Command with_archive(log::Command command, std::uint64_t release, std::uint64_t audit) {
    auto& what = *command.mutable_forget_history();
    what.set_archive_used(true);
    what.set_archived_release(release);
    what.set_archived_audit(audit);
    return command;
  }
  std::vector<std::uint64_t> releases() {
    std::vector<std::uint64_t> found;
    for (const auto& each : ChangeFeed(file).read({}, {}, {}).value().releases)
      found.push_back(each.id);
    return found;
  }
  std::vector<std::uint64_t> audit_ids() {
    std::vector<std::uint64_t> found;
    for (const auto& each : ChangeFeed(file).read({}, {}, {}).value().audits)
      found.push_back(each.id);
    return found;
  }
  Queries::Forgettable forgettable(std::uint64_t versions, std::chrono::milliseconds audit = 100h,
                                   std::size_t limit = 1000) {
    return Queries(file).forgettable({.versions = versions, .audit = audit}, Wall(), limit).value();
  }
  log::Command at(std::chrono::milliseconds elapsed) {
    log::Command command = forget({});
    command.mutable_forget_history()->set_elapsed_ms(static_cast<std::uint64_t>(elapsed.count()));
    return command;
  }
};

TEST_F(HistoryRetention, ReturnsVersionsBeyondTheLimitOfEachConfig) {
  EXPECT_THAT(forgettable(2).releases, ElementsAre(1, 2));
  EXPECT_THAT(forgettable(2, 100h, 1).releases, SizeIs(1));
  EXPECT_THAT(forgettable(4).releases, IsEmpty());
  EXPECT_THAT(forgettable(1).releases, ElementsAre(1, 2, 3)) << "the tombstone ends version 1 of the other, the newest";
}

TEST_F(HistoryRetention, DeletesOldVersionsButNeverTheLatest) {
  done(forget({1, 2, 4, 5, 6}));
  EXPECT_THAT(releases(), ElementsAre(3, 4, 6)) << "4 is published, 6 is the tombstone that the config points to";
  EXPECT_EQ(release(kKey)->content.unguarded(), "a: 4\n");
}

TEST_F(HistoryRetention, FindsOldAuditRecordsByTheClockOfTheCluster) {
  const auto all = audit_ids();
  auto ahead = commands.publish(kKey, "a: 5\n");
  ahead.set_time_ms(kStart + std::chrono::milliseconds(24h * 365).count());
  done(at(1h));
  done(ahead);
  EXPECT_EQ(forgettable(100, 1h).audit_until, 0u) << "whatever time any record has";
  done(at(2h));
  EXPECT_EQ(forgettable(100, 1h).audit_until, all.back());
  EXPECT_EQ(forgettable(100, 1h, 2).audit_until, all[1]);
  EXPECT_EQ(forgettable(100, 61min).audit_until, 0u);
}

TEST_F(HistoryRetention, DeletesOldAuditRecordsExceptTheLatestWhichContinuesTheNumbers) {
  const auto newest = audit_ids().back();
  done(forget({}, newest));
  EXPECT_THAT(audit_ids(), ElementsAre(newest));
  reopen();
  done(commands.publish(kKey, "a: 5\n"));
  EXPECT_THAT(audit_ids(), ElementsAre(newest, newest + 1));
}

TEST_F(HistoryRetention, LeavesNoTraceOfDeletedContent) {
  const auto was = revision();
  const auto records = audit_ids().size();
  done(forget({1}));
  EXPECT_EQ(revision(), was);
  EXPECT_THAT(audit_ids(), SizeIs(records));
}

TEST_F(HistoryRetention, KeepsWhatTheArchiveHasNotConfirmed) {
  done(with_archive(forget({}), 2, 3));
  EXPECT_THAT(forgettable(1).releases, ElementsAre(1, 2));
  done(with_archive(at(1h), 2, 3));
  done(with_archive(at(2h), 2, 3));
  EXPECT_EQ(forgettable(100, 1h).audit_until, 3u);
  done(with_archive(forget({1, 2, 3}, 5), 6, 100));
  EXPECT_THAT(releases(), ElementsAre(3, 4, 5, 6)) << "3 was in the archive only after it was told the last time";
  EXPECT_EQ(audit_ids().front(), 4u);
  done(forget({3}));
  EXPECT_THAT(releases(), ElementsAre(4, 5, 6));
}

class ArchivedHistoryRetention : public HistoryRetention {
 protected:
  ArchivedHistoryRetention() : HistoryRetention({.keep_versions = 2}) {}
};

TEST_F(ArchivedHistoryRetention, KeepsMoreThanTheLimitWhileTheArchiveIsBehind) {
  EXPECT_THAT(releases(), ElementsAre(3, 4, 5, 6));
  done(with_archive(forget({}), 0, 0));
  for (int i = 5; i <= 8; ++i)
    done(commands.publish(kKey, "a: " + std::to_string(i) + "\n"));
  EXPECT_THAT(releases(), ElementsAre(3, 4, 5, 6, 7, 8, 9, 10));
  done(with_archive(forget({}), 8, 100));
  done(commands.publish(kKey, "a: 9\n"));
  EXPECT_THAT(releases(), ElementsAre(5, 6, 9, 10, 11)) << "5 and 6 are of the other config";
}

}  // namespace
}  // namespace cc::state
