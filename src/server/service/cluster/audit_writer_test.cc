#include "server/service/cluster/audit_writer.h"

#include <atomic>
#include <filesystem>
#include <future>

#include <gmock/gmock.h>

#include "server/service/cluster/errors.h"
#include "server/service/propose.h"
#include "server/service/test_node.h"
#include "store/proto/command.pb.h"

namespace cc::service {
namespace {

AuditRecord refusal(const std::string& target) {
  return {.actor = "vera", .action = "config.publish", .target = target, .outcome = "permission_denied"};
}

void flush(TestNode& node, AuditWriter& trail) {
  std::atomic<bool> ended = false;
  std::thread flushing([&] {
    trail.flush();
    ended = true;
  });
  node.until([&] { return ended.load(); });
  flushing.join();
}

// Writes refusals and logins only when it is flushed. Its folder is a base, because it must outlive the writer.
struct OwnWriter : TempDirectory, AuditWriter {
  explicit OwnWriter(TestNode& node, AuditLimits limits = {})
      : AuditWriter(path() / "audit", node.context().log, node.clock(), only_when_flushed(limits)) {}
  static AuditLimits only_when_flushed(AuditLimits limits) {
    limits.every = std::chrono::hours(1);
    return limits;
  }
};

// The user looks at the configs named `first` to `last`.
Result<> look_at(AuditWriter& trail, const std::string& user, int first, int last) {
  std::vector<Reveal> reveals;
  for (int i = first; i <= last; ++i)
    reveals.push_back({.target = std::to_string(i), .version = 7});
  std::promise<Result<>> written;
  auto result = written.get_future();
  trail.record_durably({.record = {.actor = user, .action = "config.reveal", .outcome = "done"}, .owner = user},
                       reveals,
                       [written = std::move(written)](Result<> how) mutable { written.set_value(std::move(how)); });
  return result.get();
}

std::vector<std::uint64_t> counts_of_records(TestNode& node, const AuditFilter& filter) {
  std::vector<std::uint64_t> counts;
  for (const AuditRecord& record : node.audited(filter))
    counts.push_back(record.count);
  return counts;
}

TEST(AuditWriter, HasARevealOnDiskWhenItAnswersAndStoresItOnce) {
  TestNode node, other;
  const TempDirectory after_crash;
  OwnWriter trail(node);
  ASSERT_TRUE(look_at(trail, "vera", 1, 2));
  for (const char* name : {"lost", "known"})
    std::filesystem::copy(trail.path() / "audit", after_crash.path() / name);
  flush(node, trail);

  const Path torn = std::filesystem::directory_iterator(after_crash.path() / "lost")->path();
  ASSERT_TRUE(append_to_file(torn, "half of a frame", 0600));
  for (const auto& [at, name] : {std::pair(&other, "lost"), std::pair(&node, "known")}) {
    {
      AuditWriter restarted(after_crash.path() / name, at->context().log, at->clock());
      flush(*at, restarted);
    }
    const auto records = at->audited({.actor = "vera"});
    ASSERT_EQ(records.size(), 2u) << name;
    EXPECT_EQ(records[0].after, R"({"version":7})");
    EXPECT_TRUE(std::filesystem::is_empty(after_crash.path() / name));
  }
}

TEST(AuditWriter, RefusesRevealsWhileTheDiskFailsButKeepsOtherRecords) {
  TestNode node;
  OwnWriter trail(node, {.repeats = 1});
  ASSERT_TRUE(write_file(trail.path() / "audit", "not a folder"));
  for (int attempt = 0; attempt < 3; ++attempt) {
    const Result<> shown = look_at(trail, "vera", 1, 1);
    ASSERT_FALSE(shown) << "a repeat must not rely on a record that was never written";
    EXPECT_TRUE(shown.error().is<errors::AuditDiskFails>());
  }
  trail.record(refusal("kept"));
  flush(node, trail);
  EXPECT_TRUE(trail.status().disk_fails);
  EXPECT_THAT(counts_of_records(node, {.actor = "vera"}), testing::ElementsAre(1)) << "only the refusal";

  ASSERT_TRUE(remove_tree(trail.path() / "audit"));
  EXPECT_TRUE(look_at(trail, "vera", 1, 1));
  flush(node, trail);
  EXPECT_FALSE(trail.status().disk_fails);
}

TEST(AuditWriter, RefusesRevealsWhileTheBacklogIsFullAndSendsItInParts) {
  TestNode node;
  const auto stored = [&] {
    node.audited();
    return node.queries().counts().value().audit_records;
  };
  const std::uint64_t before = stored();
  OwnWriter trail(node, {.backlog = 2500});
  // The log cannot answer while the test does not run the I/O thread.
  ASSERT_TRUE(look_at(trail, "vera", 1, 2500));
  const Result<> shown = look_at(trail, "li", 1, 1);
  EXPECT_TRUE(!shown && shown.error().is<errors::AuditBacklogFull>());
  EXPECT_EQ(trail.status().backlog, 2500u);
  EXPECT_TRUE(trail.status().log_lags);

  node.until([&] { return trail.status().backlog == 0; });
  EXPECT_TRUE(look_at(trail, "li", 1, 1));
  flush(node, trail);
  EXPECT_EQ(stored(), before + 2501);
}

TEST(AuditWriter, CountsFrequentEqualRevealsInOneRecord) {
  TestNode node;
  OwnWriter trail(node, {.repeats = 2});
  for (int i = 0; i < 100; ++i)
    ASSERT_TRUE(look_at(trail, "vera", 1, 1));
  flush(node, trail);
  EXPECT_THAT(counts_of_records(node, {.actor = "vera"}), testing::ElementsAre(97, 1, 1, 1));
}

TEST(AuditWriter, SlowsOnlyTheOwnerWhoFillsTheLog) {
  TestNode node;
  OwnWriter trail(node, {.budget = 10, .repeats = 0});
  ASSERT_TRUE(look_at(trail, "vera", 1, 14));
  const Result<> shown = look_at(trail, "vera", 15, 15);
  EXPECT_TRUE(!shown && shown.error().code == Code::exhausted);
  EXPECT_TRUE(look_at(trail, "vera", 1, 1)) << "a repeat needs no new record";
  EXPECT_TRUE(look_at(trail, "li", 15, 15));
  node.clock().advance(std::chrono::seconds(1));
  EXPECT_TRUE(look_at(trail, "vera", 15, 15));
  flush(node, trail);
}

TEST(AuditWriter, ChargesLastingChangesAndStillLetsAccessBeEnded) {
  TestNode node;
  node.user("vera", {});
  const auto set_user = [&](const std::string& display_name, bool disabled) {
    log::Command command;
    command.mutable_put_user()->set_name("vera");
    command.mutable_put_user()->set_display_name(display_name);
    command.mutable_put_user()->set_disabled(disabled);
    return node.run(propose(node.context(), node.admin(), command));
  };
  node.context().audit.charge("admin", AuditLimits{}.budget - 1);
  EXPECT_TRUE(set_user("one", false));
  const auto slowed = set_user("two", false);
  EXPECT_TRUE(!slowed && slowed.error().is<errors::AuditBudgetUsed>());
  EXPECT_TRUE(set_user("one", true));
}

TEST(AuditWriter, EndsRepeatsOfAnOwnerWithAnEmptyBudget) {
  TestNode node;
  OwnWriter trail(node, {.budget = 10, .repeats = 0});
  ASSERT_TRUE(look_at(trail, "vera", 1, 1));
  trail.charge("vera", 100'000);
  ASSERT_TRUE(look_at(trail, "vera", 1, 1));
  node.clock().advance(std::chrono::minutes(11));
  flush(node, trail);
  const Result<> shown = look_at(trail, "vera", 1, 1);
  EXPECT_TRUE(!shown && shown.error().is<errors::AuditBudgetUsed>());
}

TEST(AuditWriter, HasOwnBudgetsForEmergenciesAndLogouts) {
  TestNode node;
  AuditWriter& trail = node.context().audit;
  trail.charge("admin", 2 * AuditLimits{}.budget);
  Call urgent = node.admin();
  urgent.emergency = "the shop is down";
  const auto publish = [&](Call call) {
    log::Command command;
    log::PublishConfigs::One& one = *command.mutable_publish_configs()->add_configs();
    one.mutable_key()->set_environment("dev");
    one.mutable_key()->set_application("shop");
    one.mutable_key()->set_cluster("default");
    one.mutable_key()->set_name("a.txt");
    one.set_format("text");
    one.set_content(call.idempotency_key = random_id());
    return node.run(propose(node.context(), call, command)).has_value();
  };
  EXPECT_FALSE(publish(node.admin()));
  EXPECT_TRUE(publish(urgent));
  EXPECT_TRUE(node.run(record_reveals(node.context(), urgent, {{.target = "dev/shop/default/a.txt", .version = 1}})));
  trail.charge(audit_budget_of(urgent, true), 2 * AuditLimits{}.budget);
  EXPECT_FALSE(publish(urgent)) << "a loop of emergencies";

  log::Command logout, password;
  logout.mutable_revoke_token()->set_token_id("a token");
  logout.mutable_revoke_token()->set_user("admin");
  EXPECT_TRUE(node.run(propose(node.context(), node.admin(), logout)));
  password.mutable_set_password()->set_name("admin");
  password.mutable_set_password()->set_password_hash("another");
  EXPECT_TRUE(node.run(propose(node.context(), node.admin(), password)));
}

TEST(AuditWriter, GivesAllAccessKeysOfAnOwnerOneShareOfRefusals) {
  TestNode node;
  OwnWriter trail(node);
  for (int i = 0; i < 1000; ++i) {
    AuditRecord of_key = refusal("guarded");
    of_key.actor = "key:" + std::to_string(i);
    trail.record(of_key, "vera");
  }
  flush(node, trail);
  EXPECT_EQ(node.audited({.outcome = "permission_denied"}).size(), 101u);
  EXPECT_TRUE(node.audited({.action = "audit.overflow"}).empty());
}

TEST(AuditWriter, RecordsCanBeQueried) {
  TestNode node;
  node.context().audit.record({.time = node.clock().wall(),
                               .actor = "vera",
                               .address = "10.0.0.9",
                               .request_id = "r1",
                               .action = "login",
                               .target = "vera",
                               .outcome = "unauthenticated",
                               .message = "wrong password"});
  const auto records = node.audited({.action = "login"});
  ASSERT_EQ(records.size(), 1u);
  EXPECT_EQ(records[0].time, node.clock().wall());
  EXPECT_EQ(records[0].address, "10.0.0.9");
  EXPECT_EQ(records[0].request_id, "r1");
  EXPECT_EQ(records[0].outcome, "unauthenticated");
  EXPECT_EQ(records[0].message, "wrong password");
  const auto counts = node.context().audit.counts();
  EXPECT_EQ(counts.logins, (std::map<std::string, std::uint64_t>{{"unauthenticated", 1}}));
  EXPECT_EQ(counts.denials, 0u);
  EXPECT_EQ(records[0].revision, 0u);
}

TEST(AuditWriter, CombinesAStormOfLoginsByAddress) {
  TestNode node;
  OwnWriter trail(node, {.repeats = 2});
  for (int i = 0; i < 1004; ++i)
    trail.record(
        {.actor = "vera", .address = i % 2 == 0 ? "10.0.0.1" : "10.0.0.2", .action = "login", .outcome = "done"});
  flush(node, trail);
  EXPECT_THAT(counts_of_records(node, {.action = "login"}), testing::ElementsAre(500, 500, 1, 1, 1, 1));
}

TEST(AuditWriter, MakesInvalidTextPrintable) {
  TestNode node;
  node.context().audit.record({.time = node.clock().wall(),
                               .actor = "anonymous",
                               .action = "user.read",
                               .target = "\xff\x1b[31m配置",
                               .outcome = "unauthenticated",
                               .message = "no \xc3\n"});
  const auto records = node.audited({.action = "user.read"});
  ASSERT_EQ(records.size(), 1u);
  EXPECT_EQ(records[0].target, "\\xFF\\x1B[31m配置");
  EXPECT_EQ(records[0].message, "no \\xC3\\x0A");
}

TEST(AuditWriter, TruncatesLongTexts) {
  TestNode node;
  for (char c = 'a'; c < 'a' + 20; ++c)
    node.context().audit.record(refusal(std::string(8u << 20, c)));
  node.context().audit.record(refusal("the last"));
  const auto records = node.audited({.action = "config.publish"});
  ASSERT_EQ(records.size(), 21u);
  EXPECT_EQ(records[0].target, "the last");
  EXPECT_EQ(records[1].target, std::string(1024, 't') + "…");
}

TEST(AuditWriter, CountsAFloodInsteadOfRecordingIt) {
  TestNode node;
  {
    OwnWriter trail(node, {.refusals = 3});
    for (int i = 0; i < 10; ++i)
      trail.record(refusal(std::to_string(i)));
    flush(node, trail);
  }
  EXPECT_EQ(node.audited({.action = "config.publish"}).size(), 3u);
  const auto more = node.audited({.action = "audit.overflow"});
  ASSERT_EQ(more.size(), 1u);
  EXPECT_THAT(more[0].message, testing::HasSubstr("7 more"));
}

TEST(AuditWriter, CombinesEqualRefusalsOfABatch) {
  TestNode node;
  {
    OwnWriter trail(node, {.refusals = 5});
    for (int i = 0; i < 1000; ++i)
      trail.record(refusal("guarded"));
    AuditRecord other = refusal("guarded");
    other.address = "10.0.0.9";
    trail.record(other);
    trail.record(refusal("another"));
    for (int i = 0; i < 2; ++i)
      trail.record({.actor = "vera", .action = "login", .target = "vera", .outcome = "done"});
    for (int i = 0; i < 500; ++i)
      trail.record(refusal("guarded"));  // recorded even if there is no room for other records
    flush(node, trail);
  }
  const auto of = [&](const std::string& target) { return node.audited({.target = target}); };
  ASSERT_EQ(of("guarded").size(), 2u);
  EXPECT_EQ(of("guarded")[0].address, "10.0.0.9");
  EXPECT_EQ(of("guarded")[0].count, 1u);
  EXPECT_EQ(of("guarded")[1].count, 1500u);
  EXPECT_EQ(of("another").size(), 1u);
  EXPECT_EQ(of("vera").size(), 2u) << "each login is recorded";
  EXPECT_TRUE(node.audited({.action = "audit.overflow"}).empty());
}

TEST(AuditWriter, LeavesRoomForTheRefusalsOfOtherCallers) {
  TestNode node;
  {
    OwnWriter trail(node);
    for (int i = 0; i < 1000; ++i)
      trail.record(refusal(std::to_string(i)));
    AuditRecord other = refusal("guarded");
    other.actor = "li";
    trail.record(other);
    flush(node, trail);
  }
  EXPECT_EQ(node.audited({.actor = "li"}).size(), 1u);
  EXPECT_EQ(node.audited({.actor = "vera"}).at(0).count, 900u) << "the refusals after the first 100";
  EXPECT_TRUE(node.audited({.action = "audit.overflow"}).empty());
}

TEST(AuditWriter, CombinesWrongCredentialsByAddress) {
  TestNode node;
  {
    OwnWriter trail(node);
    for (int i = 0; i < 1000; ++i) {
      trail.record({.actor = "anonymous",
                    .address = i % 2 == 0 ? "10.0.0.1" : "10.0.0.2",
                    .action = "authenticate",
                    .target = "GET /" + std::to_string(i),
                    .outcome = "unauthenticated"});
    }
    flush(node, trail);
  }
  const auto records = node.audited({.action = "authenticate"});
  ASSERT_EQ(records.size(), 2u);
  EXPECT_EQ(records[0].count, 500u);
  EXPECT_EQ(records[1].count, 500u);
}

TEST(AuditWriter, LimitsTheShareOfUnknownCallers) {
  TestNode node;
  {
    OwnWriter trail(node, {.refusals = 100});
    for (int i = 0; i < 1000; ++i)
      trail.record({.actor = "anonymous",
                    .address = "10.0.0." + std::to_string(i % 250),
                    .action = "login",
                    .target = std::to_string(i),
                    .outcome = "unauthenticated"});
    for (int i = 0; i < 100; ++i)
      trail.record(refusal(std::to_string(i)));
    flush(node, trail);
  }
  EXPECT_EQ(node.audited({.actor = "vera"}).size(), 100u);
  EXPECT_EQ(node.audited({.action = "login"}).size(), 5u);
  const auto more = node.audited({.action = "audit.overflow"});
  ASSERT_EQ(more.size(), 1u);
  EXPECT_EQ(more[0].actor, "anonymous");
  EXPECT_THAT(more[0].message, testing::HasSubstr("995 more"));
}

TEST(AuditWriter, ProposesRemainingRecordsAtItsEnd) {
  TestNode node;
  {
    auto trail = std::make_unique<OwnWriter>(node);
    trail->record(refusal("last"));
    std::atomic<bool> ended = false;
    std::thread ending([&] {
      trail.reset();
      ended = true;
    });
    node.until([&] { return ended.load(); });
    ending.join();
  }
  EXPECT_EQ(node.audited({.target = "last"}).size(), 1u);
}

TEST(AuditWriter, AcceptsRecordsFromSeveralThreads) {
  TestNode node;
  std::vector<std::thread> threads;
  for (int t = 0; t < 4; ++t) {
    threads.emplace_back([&, t] {
      for (int i = 0; i < 25; ++i)
        node.context().audit.record(refusal(std::to_string(t) + "/" + std::to_string(i)));
    });
  }
  for (auto& thread : threads)
    thread.join();
  EXPECT_EQ(node.audited({.action = "config.publish"}).size(), 100u);
}

}  // namespace
}  // namespace cc::service
