#include "server/notifications/events.h"

#include <gmock/gmock.h>

namespace cc::notifications {
namespace {

using testing::HasSubstr;

AuditRecord record_of(std::string action, std::string target, std::string after = {}) {
  return {.time = {},
          .actor = "wang",
          .address = {},
          .request_id = {},
          .action = std::move(action),
          .target = std::move(target),
          .outcome = "done",
          .message = {},
          .before = {},
          .after = std::move(after)};
}

Subscription subscription_to(std::vector<std::string> events, std::string environment = {},
                             std::string application = {}) {
  Subscription subscription;
  subscription.events = std::move(events);
  subscription.environment = std::move(environment);
  subscription.application = std::move(application);
  return subscription;
}

const AuditRecord kPublished = record_of("config.publish", "prod/shop/default/a.yaml");

TEST(Events, AreSelectedByGroup) {
  EXPECT_TRUE(is_for(subscription_to({"publish"}), kPublished));
  Subscription paused = subscription_to({"publish"});
  paused.paused = true;
  EXPECT_FALSE(is_for(paused, kPublished));
  EXPECT_TRUE(is_for(subscription_to({"publish"}), record_of("config.import", "prod/shop/default/a.yaml")));
  EXPECT_FALSE(is_for(subscription_to({"delete", "draft"}), kPublished));
  EXPECT_TRUE(is_for(subscription_to({"all"}), record_of("something.new", "x")));
  EXPECT_FALSE(is_for(subscription_to(usual_events()), record_of("draft.save", "prod/shop/default/a.yaml")));
}

TEST(Events, OfEachNewVersionBelongToPublish) {
  const auto is_publish = [](const std::string& action, const std::string& after) {
    return is_for(subscription_to({"publish"}), record_of(action, "prod/shop/default/a.yaml", after));
  };
  EXPECT_TRUE(is_publish("config.rollback", R"({"version":3})"));
  EXPECT_TRUE(is_publish("gray.promote", R"({"version":3})"));
  EXPECT_FALSE(is_publish("gray.promote", R"({"reason":"the change request was published"})"));
  EXPECT_FALSE(is_publish("config.delete", R"({"version":3})"));
}

TEST(Events, OfAFailedReleaseReachTheSubscribersOfItsPublish) {
  const AuditRecord failed = record_of("release.fail", "prod/shop/default/a.yaml", R"({"version":3})");
  Subscription subscription = subscription_to({"publish"}, "prod", "shop");
  EXPECT_TRUE(is_for(subscription, failed));
  EXPECT_FALSE(is_for(subscription_to({"publish"}, "prod", "bank"), failed));
  subscription.form = MessageForm::spring_refresh;
  EXPECT_FALSE(is_for(subscription, failed)) << "no config has changed";
}

TEST(Events, OfAutomaticStepsOnlyRefreshApplications) {
  AuditRecord step = record_of("gray.change", "prod/shop/default/a.yaml", R"({"members":["shop-1"],"sha256":"x"})");
  step.before = R"({"sha256":"x"})";
  Subscription usual = subscription_to(usual_events());
  EXPECT_TRUE(is_for(usual, step)) << "a user has chosen the member";
  step.actor = "system";
  EXPECT_FALSE(is_for(usual, step));
  EXPECT_TRUE(is_for(subscription_to({"all"}), step));
  AuditRecord pause = step;
  pause.after = R"({"held":true})";
  EXPECT_TRUE(is_for(usual, pause));
  usual.form = MessageForm::spring_refresh;
  EXPECT_TRUE(is_for(usual, step));
}

TEST(Events, AreSelectedByPlace) {
  EXPECT_TRUE(is_for(subscription_to({"all"}, "prod", "shop"), kPublished));
  EXPECT_FALSE(is_for(subscription_to({"all"}, "dev"), kPublished));
  EXPECT_FALSE(is_for(subscription_to({"all"}, "", "shop2"), kPublished));
  EXPECT_TRUE(is_for(subscription_to({"all"}, "prod", "shop"), record_of("environment.update", "prod")))
      << "the rules of an environment concern all of its applications";
  EXPECT_TRUE(is_for(subscription_to({"all"}, "prod", "shop"), record_of("schema.put", "*/shop/*/a.yaml")));
  EXPECT_FALSE(is_for(subscription_to({"all"}, "prod"), record_of("user.create", "li")));
  EXPECT_TRUE(is_for(subscription_to({"access"}, "prod"), record_of("grant.add", "li", R"({"environment":"prod"})")));
}

TEST(Events, OfARestoreBelongToTheApplicationsThatItChanges) {
  const AuditRecord restored = record_of("config.restore", "prod/shop", R"({"backup":"x","configs":2})");
  EXPECT_TRUE(is_for(subscription_to(usual_events(), "prod", "shop"), restored));
  EXPECT_FALSE(is_for(subscription_to(usual_events(), "prod", "mail"), restored));
  EXPECT_FALSE(is_for(subscription_to(usual_events(), "dev", "shop"), restored));
}

TEST(Events, OfAChangeRequestBelongToItsApplications) {
  const AuditRecord opened = record_of("change_request.open", "prod/12", R"({"applications":["shop"]})");
  EXPECT_TRUE(is_for(subscription_to({"change-request"}, "prod", "shop"), opened));
  EXPECT_FALSE(is_for(subscription_to({"change-request"}, "prod", "mail"), opened));
  const AuditRecord comment =
      record_of("change_request.comment", "prod/12", R"({"text":"the old key was leaked","applications":["shop"]})");
  EXPECT_TRUE(is_for(subscription_to({"change-request"}, "prod", "shop"), comment));
  EXPECT_FALSE(is_for(subscription_to({"change-request"}, "", "mail"), comment));
  const AuditRecord old = record_of("change_request.comment", "prod/12", R"({"text":"the old key was leaked"})");
  EXPECT_FALSE(is_for(subscription_to({"change-request"}, "", "mail"), old)) << "it does not name its applications";
  EXPECT_TRUE(is_for(subscription_to({"change-request"}, "prod"), old));
}

TEST(Events, RefreshSpringApplicationsOnlyIfTheirConfigsMayHaveChanged) {
  Subscription refresh = subscription_to({"all"}, "prod", "shop");
  refresh.form = MessageForm::spring_refresh;
  const auto refreshes = [&](const std::string& action, const std::string& after = R"({"applications":["shop"]})") {
    const bool of_request = action.starts_with("change_request.");
    return is_for(refresh, record_of(action, of_request ? "prod/12" : "prod/shop/default/a.yaml", after));
  };
  for (const std::string action : {"config.publish", "config.delete", "config.rollback", "gray.start", "gray.abandon",
                                   "change_request.publish", "change_request.gray"})
    EXPECT_TRUE(refreshes(action)) << action;
  for (const std::string action :
       {"change_request.open", "change_request.comment", "change_request.approve", "draft.save", "schema.put"})
    EXPECT_FALSE(refreshes(action)) << action;

  AuditRecord change = record_of("gray.change", "prod/shop/default/a.yaml",
                                 R"({"name":"canary","percent":"5","revision":8,"sha256":"ab","held":true})");
  change.before = R"({"name":"canary","percent":"5","revision":7,"sha256":"ab"})";
  EXPECT_FALSE(is_for(refresh, change)) << "it was only paused";
  change.before = R"({"name":"canary","percent":"1","revision":7,"sha256":"ab"})";
  EXPECT_TRUE(is_for(refresh, change));
}

TEST(Events, OfWeakenedRulesReachTheUsualGroups) {
  EXPECT_TRUE(is_for(subscription_to(usual_events()),
                     record_of("environment.update", "prod", R"({"weakened":["approvals"]})")));
  EXPECT_FALSE(is_for(subscription_to(usual_events()), record_of("environment.update", "prod", R"({"approvals":2})")));
}

TEST(Events, OfAnEmergencyBelongToTheGroupOfEmergencies) {
  const AuditRecord record =
      record_of("config.rollback", "prod/shop/default/a.yaml", R"({"emergency":true,"reason":"outage"})");
  EXPECT_TRUE(is_for(subscription_to({"emergency"}), record));
  EXPECT_EQ(emergency_of(record).reason, "outage");
  EXPECT_FALSE(is_for(subscription_to({"emergency"}), kPublished));
}

TEST(Events, RejectUnknownGroupsAndListTheKnownOnes) {
  const std::vector<std::string> wrong{"publish", "publsh"};
  const auto checked = check_events(wrong);
  ASSERT_FALSE(checked);
  EXPECT_THAT(checked.error().message, HasSubstr("\"publsh\""));
  EXPECT_THAT(checked.error().message, HasSubstr("rollback"));
  EXPECT_FALSE(check_events({}));
  EXPECT_TRUE(check_events(usual_events()));
}

TEST(Events, OfATeamReachNoSubscriptionOfOneApplication) {
  for (const AuditRecord& record :
       {record_of("team.rules", "travel", R"({"environment":"prod","weakened":["approvals"]})"),
        record_of("team.grant", "travel", R"({"environment":"prod","application":"","team":"travel"})"),
        record_of("grant.add", "li", R"({"environment":"prod","application":"","team":"travel"})")}) {
    EXPECT_FALSE(is_for(subscription_to({"all"}, "prod", "shop"), record)) << record.action;
    EXPECT_TRUE(is_for(subscription_to({"all"}, "prod"), record)) << record.action;
  }
}

TEST(KeyExpiry, IsAUsualEventForTheApplicationsOfTheAccessKey) {
  const AuditRecord expiring =
      record_of("key.expiring", "ck_1", R"({"environment":"","applications":["mail","shop"]})");
  EXPECT_TRUE(is_for(subscription_to(usual_events()), expiring));
  EXPECT_TRUE(is_for(subscription_to(usual_events(), "prod", "shop"), expiring));
  EXPECT_FALSE(is_for(subscription_to(usual_events(), "prod", "ledger"), expiring));
  EXPECT_FALSE(includes_all_applications(subscription_to(usual_events(), "prod", "shop"), expiring));
}

}  // namespace
}  // namespace cc::notifications
