#include "server/service/audit/audit_writer.h"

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

AuditRecord rejection(const std::string& target) {
  return {.actor = "vera", .action = "config.publish", .target = target, .outcome = "permission_denied"};
}

void flush(TestNode& node, AuditWriter& trail) {
  std::atomic<bool> ended = false;
  std::thread flushing([&] {
    trail.flush();
    ended = true;
  });
  node.run_until([&] { return ended.load(); });
  flushing.join();
}

// Writes refusals and logins only when it is flushed. Its directory is a base, because it must outlive the writer.
struct StandaloneWriter : TempDirectory, AuditWriter {
  explicit StandaloneWriter(TestNode& node, AuditLimits limits = {})
      : AuditWriter(path() / "audit", node.services().log, node.clock(), only_when_flushed(limits)) {}
  static AuditLimits only_when_flushed(AuditLimits limits) {
    limits.flush_interval = std::chrono::hours(1);
    return limits;
  }
};

// The user looks at the configs named `first` to `last`.
Result<> reveal_range(AuditWriter& trail, const std::string& user, int first, int last) {
  std::vector<SecretReveal> reveals;
  for (int i = first; i <= last; ++i)
    reveals.push_back({.audit_target = std::to_string(i), .release_number = 7});
  std::promise<Result<>> written;
  auto result = written.get_future();
  trail.record_durably(
      {.record = {.actor = user, .action = "config.reveal", .outcome = "done"}, .quota_owner_id = user}, reveals,
      [written = std::move(written)](Result<> outcome) mutable { written.set_value(std::move(outcome)); });
  return result.get();
}

std::vector<std::uint64_t> record_counts(TestNode& node, const AuditFilter& filter) {
  std::vector<std::uint64_t> counts;
  for (const AuditRecord& record : node.audit_records(filter))
    counts.push_back(record.attempt_count);
  return counts;
}

TEST(AuditWriter, HasARevealOnDiskWhenItAnswersAndStoresItOnce) {
  TestNode node, other;
  const TempDirectory after_crash;
  StandaloneWriter trail(node);
  ASSERT_TRUE(reveal_range(trail, "vera", 1, 2));
  for (const char* name : {"lost", "known"})
    std::filesystem::copy(trail.path() / "audit", after_crash.path() / name);
  flush(node, trail);

  const Path torn = std::filesystem::directory_iterator(after_crash.path() / "lost")->path();
  ASSERT_TRUE(append_to_file(torn, "half of a frame", 0600));
  for (const auto& [at, name] : {std::pair(&other, "lost"), std::pair(&node, "known")}) {
    {
      AuditWriter restarted(after_crash.path() / name, at->services().log, at->clock());
      flush(*at, restarted);
    }
    const auto records = at->audit_records({.actor = "vera"});
    ASSERT_EQ(records.size(), 2u) << name;
    EXPECT_EQ(records[0].after_json, R"({"version":7})");
    EXPECT_TRUE(std::filesystem::is_empty(after_crash.path() / name));
  }
}

TEST(AuditWriter, RefusesRevealsWhileTheDiskFailsButKeepsOtherRecords) {
  TestNode node;
  StandaloneWriter trail(node, {.burst_duplicate_records = 1});
  ASSERT_TRUE(write_file(trail.path() / "audit", "not a folder"));
  for (int attempt = 0; attempt < 3; ++attempt) {
    const Result<> revealed = reveal_range(trail, "vera", 1, 1);
    ASSERT_FALSE(revealed) << "a repeat must not rely on a record that was never written";
    EXPECT_TRUE(revealed.error().is<errors::AuditDiskFails>());
  }
  trail.record(rejection("kept"));
  flush(node, trail);
  EXPECT_TRUE(trail.status().is_disk_failing);
  EXPECT_THAT(record_counts(node, {.actor = "vera"}), testing::ElementsAre(1)) << "only the refusal";

  ASSERT_TRUE(remove_tree(trail.path() / "audit"));
  EXPECT_TRUE(reveal_range(trail, "vera", 1, 1));
  flush(node, trail);
  EXPECT_FALSE(trail.status().is_disk_failing);
}

TEST(AuditWriter, RefusesRevealsWhileTheBacklogIsFullAndSendsItInParts) {
  TestNode node;
  const auto stored = [&] {
    node.audit_records();
    return node.queries().count_rows().value().audit_records;
  };
  const std::uint64_t before = stored();
  StandaloneWriter trail(node, {.max_backlog_records = 2500});
  // The log cannot answer while the test does not run the I/O thread.
  ASSERT_TRUE(reveal_range(trail, "vera", 1, 2500));
  const Result<> revealed = reveal_range(trail, "li", 1, 1);
  EXPECT_TRUE(!revealed && revealed.error().is<errors::AuditBacklogFull>());
  EXPECT_EQ(trail.status().backlog_records, 2500u);
  EXPECT_TRUE(trail.status().is_log_lagging);

  node.run_until([&] { return trail.status().backlog_records == 0; });
  EXPECT_TRUE(reveal_range(trail, "li", 1, 1));
  flush(node, trail);
  EXPECT_EQ(stored(), before + 2501);
}

TEST(AuditWriter, CountsFrequentEqualRevealsInOneRecord) {
  TestNode node;
  StandaloneWriter trail(node, {.burst_duplicate_records = 2});
  for (int i = 0; i < 100; ++i)
    ASSERT_TRUE(reveal_range(trail, "vera", 1, 1));
  flush(node, trail);
  EXPECT_THAT(record_counts(node, {.actor = "vera"}), testing::ElementsAre(97, 1, 1, 1));
}

TEST(AuditWriter, SlowsOnlyTheOwnerWhoFillsTheLog) {
  TestNode node;
  StandaloneWriter trail(node, {.burst_records_per_caller = 10, .burst_duplicate_records = 0});
  ASSERT_TRUE(reveal_range(trail, "vera", 1, 14));
  const Result<> revealed = reveal_range(trail, "vera", 15, 15);
  EXPECT_TRUE(!revealed && revealed.error().code == Code::exhausted);
  EXPECT_TRUE(reveal_range(trail, "vera", 1, 1)) << "a repeat needs no new record";
  EXPECT_TRUE(reveal_range(trail, "li", 15, 15));
  node.clock().advance(std::chrono::seconds(1));
  EXPECT_TRUE(reveal_range(trail, "vera", 15, 15));
  flush(node, trail);
}

TEST(AuditWriter, ChargesLastingChangesAndStillLetsAccessBeEnded) {
  TestNode node;
  node.create_user("vera", {});
  const auto set_user = [&](const std::string& display_name, bool disabled) {
    log::Command command;
    command.mutable_put_user()->set_name("vera");
    command.mutable_put_user()->set_display_name(display_name);
    command.mutable_put_user()->set_disabled(disabled);
    return node.run(propose(node.services(), node.admin_context(), command));
  };
  node.services().audit_writer.charge_rate_limit("admin", AuditLimits{}.burst_records_per_caller - 1);
  EXPECT_TRUE(set_user("one", false));
  const auto slowed = set_user("two", false);
  EXPECT_TRUE(!slowed && slowed.error().is<errors::AuditBudgetUsed>());
  EXPECT_TRUE(set_user("one", true));
}

TEST(AuditWriter, EndsRepeatsOfAnOwnerWithAnEmptyBudget) {
  TestNode node;
  StandaloneWriter trail(node, {.burst_records_per_caller = 10, .burst_duplicate_records = 0});
  ASSERT_TRUE(reveal_range(trail, "vera", 1, 1));
  trail.charge_rate_limit("vera", 100'000);
  ASSERT_TRUE(reveal_range(trail, "vera", 1, 1));
  node.clock().advance(std::chrono::minutes(11));
  flush(node, trail);
  const Result<> revealed = reveal_range(trail, "vera", 1, 1);
  EXPECT_TRUE(!revealed && revealed.error().is<errors::AuditBudgetUsed>());
}

TEST(AuditWriter, HasOwnBudgetsForEmergenciesAndLogouts) {
  TestNode node;
  AuditWriter& trail = node.services().audit_writer;
  trail.charge_rate_limit("admin", 2 * AuditLimits{}.burst_records_per_caller);
  RequestContext urgent = node.admin_context();
  urgent.emergency_reason = "the shop is down";
  const auto publish = [&](RequestContext ctx) {
    log::Command command;
    log::PublishConfigs::Item& item = *command.mutable_publish_configs()->add_configs();
    item.mutable_address()->set_environment("dev");
    item.mutable_address()->set_application("shop");
    item.mutable_address()->set_cluster("default");
    item.mutable_address()->set_name("a.txt");
    item.set_format("text");
    item.set_content(ctx.idempotency_key = random_id());
    return node.run(propose(node.services(), ctx, command)).has_value();
  };
  EXPECT_FALSE(publish(node.admin_context()));
  EXPECT_TRUE(publish(urgent));
  EXPECT_TRUE(node.run(audit_secret_reveals(node.services(), urgent,
                                            {{.audit_target = "dev/shop/default/a.txt", .release_number = 1}})));
  trail.charge_rate_limit(audit_rate_limit_key(urgent, true), 2 * AuditLimits{}.burst_records_per_caller);
  EXPECT_FALSE(publish(urgent)) << "a loop of emergencies";

  log::Command logout, password;
  logout.mutable_revoke_token()->set_token_id("a token");
  logout.mutable_revoke_token()->set_user("admin");
  EXPECT_TRUE(node.run(propose(node.services(), node.admin_context(), logout)));
  password.mutable_set_password()->set_name("admin");
  password.mutable_set_password()->set_password_hash("another");
  EXPECT_TRUE(node.run(propose(node.services(), node.admin_context(), password)));
}

TEST(AuditWriter, GivesAllAccessKeysOfAnOwnerOneShareOfRefusals) {
  TestNode node;
  StandaloneWriter trail(node);
  for (int i = 0; i < 1000; ++i) {
    AuditRecord key_record = rejection("guarded");
    key_record.actor = "key:" + std::to_string(i);
    trail.record(key_record, "vera");
  }
  flush(node, trail);
  EXPECT_EQ(node.audit_records({.outcome = "permission_denied"}).size(), 101u);
  EXPECT_TRUE(node.audit_records({.action = "audit.overflow"}).empty());
}

TEST(AuditWriter, RecordsCanBeQueried) {
  TestNode node;
  node.services().audit_writer.record({.time = node.clock().wall_time(),
                                       .actor = "vera",
                                       .client_ip = "10.0.0.9",
                                       .request_id = "r1",
                                       .action = "login",
                                       .target = "vera",
                                       .outcome = "unauthenticated",
                                       .message = "wrong password"});
  const auto records = node.audit_records({.action = "login"});
  ASSERT_EQ(records.size(), 1u);
  EXPECT_EQ(records[0].time, node.clock().wall_time());
  EXPECT_EQ(records[0].client_ip, "10.0.0.9");
  EXPECT_EQ(records[0].request_id, "r1");
  EXPECT_EQ(records[0].outcome, "unauthenticated");
  EXPECT_EQ(records[0].message, "wrong password");
  const auto counts = node.services().audit_writer.stats();
  EXPECT_EQ(counts.logins_by_outcome, (std::map<std::string, std::uint64_t>{{"unauthenticated", 1}}));
  EXPECT_EQ(counts.denial_count, 0u);
  EXPECT_EQ(records[0].revision, 0u);
}

TEST(AuditWriter, CombinesAStormOfLoginsByAddress) {
  TestNode node;
  StandaloneWriter trail(node, {.burst_duplicate_records = 2});
  for (int i = 0; i < 1004; ++i)
    trail.record(
        {.actor = "vera", .client_ip = i % 2 == 0 ? "10.0.0.1" : "10.0.0.2", .action = "login", .outcome = "done"});
  flush(node, trail);
  EXPECT_THAT(record_counts(node, {.action = "login"}), testing::ElementsAre(500, 500, 1, 1, 1, 1));
}

TEST(AuditWriter, MakesInvalidTextPrintable) {
  TestNode node;
  node.services().audit_writer.record({.time = node.clock().wall_time(),
                                       .actor = "anonymous",
                                       .action = "user.read",
                                       .target = "\xff\x1b[31m配置",
                                       .outcome = "unauthenticated",
                                       .message = "no \xc3\n"});
  const auto records = node.audit_records({.action = "user.read"});
  ASSERT_EQ(records.size(), 1u);
  EXPECT_EQ(records[0].target, "\\xFF\\x1B[31m配置");
  EXPECT_EQ(records[0].message, "no \\xC3\\x0A");
}

TEST(AuditWriter, TruncatesLongTexts) {
  TestNode node;
  for (char c = 'a'; c < 'a' + 20; ++c)
    node.services().audit_writer.record(rejection(std::string(8u << 20, c)));
  node.services().audit_writer.record(rejection("the last"));
  const auto records = node.audit_records({.action = "config.publish"});
  ASSERT_EQ(records.size(), 21u);
  EXPECT_EQ(records[0].target, "the last");
  EXPECT_EQ(records[1].target, std::string(1024, 't') + "…");
}

TEST(AuditWriter, CountsAFloodInsteadOfRecordingIt) {
  TestNode node;
  {
    StandaloneWriter trail(node, {.max_rejections_per_flush = 3});
    for (int i = 0; i < 10; ++i)
      trail.record(rejection(std::to_string(i)));
    flush(node, trail);
  }
  EXPECT_EQ(node.audit_records({.action = "config.publish"}).size(), 3u);
  const auto more = node.audit_records({.action = "audit.overflow"});
  ASSERT_EQ(more.size(), 1u);
  EXPECT_THAT(more[0].message, testing::HasSubstr("7 more"));
}

TEST(AuditWriter, CombinesEqualRefusalsOfABatch) {
  TestNode node;
  {
    StandaloneWriter trail(node, {.max_rejections_per_flush = 5});
    for (int i = 0; i < 1000; ++i)
      trail.record(rejection("guarded"));
    AuditRecord other = rejection("guarded");
    other.client_ip = "10.0.0.9";
    trail.record(other);
    trail.record(rejection("another"));
    for (int i = 0; i < 2; ++i)
      trail.record({.actor = "vera", .action = "login", .target = "vera", .outcome = "done"});
    for (int i = 0; i < 500; ++i)
      trail.record(rejection("guarded"));  // recorded even if there is no room for other records
    flush(node, trail);
  }
  const auto find_records = [&](const std::string& target) { return node.audit_records({.target = target}); };
  ASSERT_EQ(find_records("guarded").size(), 2u);
  EXPECT_EQ(find_records("guarded")[0].client_ip, "10.0.0.9");
  EXPECT_EQ(find_records("guarded")[0].attempt_count, 1u);
  EXPECT_EQ(find_records("guarded")[1].attempt_count, 1500u);
  EXPECT_EQ(find_records("another").size(), 1u);
  EXPECT_EQ(find_records("vera").size(), 2u) << "each login is recorded";
  EXPECT_TRUE(node.audit_records({.action = "audit.overflow"}).empty());
}

TEST(AuditWriter, LeavesRoomForTheRefusalsOfOtherCallers) {
  TestNode node;
  {
    StandaloneWriter trail(node);
    for (int i = 0; i < 1000; ++i)
      trail.record(rejection(std::to_string(i)));
    AuditRecord other = rejection("guarded");
    other.actor = "li";
    trail.record(other);
    flush(node, trail);
  }
  EXPECT_EQ(node.audit_records({.actor = "li"}).size(), 1u);
  EXPECT_EQ(node.audit_records({.actor = "vera"}).at(0).attempt_count, 900u) << "the refusals after the first 100";
  EXPECT_TRUE(node.audit_records({.action = "audit.overflow"}).empty());
}

TEST(AuditWriter, CombinesWrongCredentialsByAddress) {
  TestNode node;
  {
    StandaloneWriter trail(node);
    for (int i = 0; i < 1000; ++i) {
      trail.record({.actor = "anonymous",
                    .client_ip = i % 2 == 0 ? "10.0.0.1" : "10.0.0.2",
                    .action = "authenticate",
                    .target = "GET /" + std::to_string(i),
                    .outcome = "unauthenticated"});
    }
    flush(node, trail);
  }
  const auto records = node.audit_records({.action = "authenticate"});
  ASSERT_EQ(records.size(), 2u);
  EXPECT_EQ(records[0].attempt_count, 500u);
  EXPECT_EQ(records[1].attempt_count, 500u);
}

TEST(AuditWriter, LimitsTheShareOfUnknownCallers) {
  TestNode node;
  {
    StandaloneWriter trail(node, {.max_rejections_per_flush = 100});
    for (int i = 0; i < 1000; ++i)
      trail.record({.actor = "anonymous",
                    .client_ip = "10.0.0." + std::to_string(i % 250),
                    .action = "login",
                    .target = std::to_string(i),
                    .outcome = "unauthenticated"});
    for (int i = 0; i < 100; ++i)
      trail.record(rejection(std::to_string(i)));
    flush(node, trail);
  }
  EXPECT_EQ(node.audit_records({.actor = "vera"}).size(), 100u);
  EXPECT_EQ(node.audit_records({.action = "login"}).size(), 5u);
  const auto more = node.audit_records({.action = "audit.overflow"});
  ASSERT_EQ(more.size(), 1u);
  EXPECT_EQ(more[0].actor, "anonymous");
  EXPECT_THAT(more[0].message, testing::HasSubstr("995 more"));
}

TEST(AuditWriter, ProposesRemainingRecordsAtItsEnd) {
  TestNode node;
  {
    auto trail = std::make_unique<StandaloneWriter>(node);
    trail->record(rejection("last"));
    std::atomic<bool> ended = false;
    std::thread ending([&] {
      trail.reset();
      ended = true;
    });
    node.run_until([&] { return ended.load(); });
    ending.join();
  }
  EXPECT_EQ(node.audit_records({.target = "last"}).size(), 1u);
}

TEST(AuditWriter, AcceptsRecordsFromSeveralThreads) {
  TestNode node;
  std::vector<std::thread> threads;
  for (int t = 0; t < 4; ++t) {
    threads.emplace_back([&, t] {
      for (int i = 0; i < 25; ++i)
        node.services().audit_writer.record(rejection(std::to_string(t) + "/" + std::to_string(i)));
    });
  }
  for (auto& thread : threads)
    thread.join();
  EXPECT_EQ(node.audit_records({.action = "config.publish"}).size(), 100u);
}

}  // namespace
}  // namespace cc::service
