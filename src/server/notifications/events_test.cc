#include "server/notifications/events.h"

#include <gmock/gmock.h>

namespace cc::notifications {
namespace {

using testing::HasSubstr;

AuditRecord make_record(std::string action, std::string target, std::string after = {}) {
  return {.time = {},
          .actor = "wang",
          .client_ip = {},
          .request_id = {},
          .action = std::move(action),
          .target = std::move(target),
          .outcome = "done",
          .message = {},
          .before_json = {},
          .after_json = std::move(after)};
}

Subscription subscription_to(std::vector<std::string> events, std::string environment = {},
                             std::string application = {}) {
  Subscription subscription;
  subscription.events = std::move(events);
  subscription.environment = std::move(environment);
  subscription.application = std::move(application);
  return subscription;
}

const AuditRecord kPublished = make_record("config.publish", "prod/shop/default/a.yaml");

TEST(Events, AreSelectedByGroup) {
  EXPECT_TRUE(matches_subscription(subscription_to({"publish"}), kPublished));
  Subscription paused = subscription_to({"publish"});
  paused.paused = true;
  EXPECT_FALSE(matches_subscription(paused, kPublished));
  EXPECT_TRUE(
      matches_subscription(subscription_to({"publish"}), make_record("config.import", "prod/shop/default/a.yaml")));
  EXPECT_FALSE(matches_subscription(subscription_to({"delete", "draft"}), kPublished));
  EXPECT_TRUE(matches_subscription(subscription_to({"all"}), make_record("something.new", "x")));
  EXPECT_FALSE(matches_subscription(subscription_to(default_event_types()),
                                    make_record("draft.save", "prod/shop/default/a.yaml")));
}

TEST(Events, OfEachNewVersionBelongToPublish) {
  const auto is_publish = [](const std::string& action, const std::string& after) {
    return matches_subscription(subscription_to({"publish"}), make_record(action, "prod/shop/default/a.yaml", after));
  };
  EXPECT_TRUE(is_publish("config.rollback", R"({"version":3})"));
  EXPECT_FALSE(is_publish("change.publish", "{}"));
  EXPECT_FALSE(is_publish("change.fail", R"({"reason":"prod is frozen"})")) << "nothing was published";
  EXPECT_FALSE(is_publish("config.delete", R"({"version":3})"));
}

TEST(Events, OfAFailedReleaseReachTheSubscribersOfItsPublish) {
  const AuditRecord failed = make_record("change.fail", "prod/shop/#12", R"({"stop":{}})");
  Subscription subscription = subscription_to({"publish"}, "prod", "shop");
  EXPECT_TRUE(matches_subscription(subscription, failed));
  EXPECT_FALSE(matches_subscription(subscription_to({"publish"}, "prod", "bank"), failed));
  subscription.receiver_type = ReceiverType::spring_refresh;
  EXPECT_FALSE(matches_subscription(subscription, failed)) << "no config has changed";
}

TEST(Events, OfAutomaticStepsOnlyRefreshApplications) {
  AuditRecord step = make_record("change.step", "prod/shop/#12", R"({"members":["shop-1"]})");
  Subscription usual = subscription_to(default_event_types());
  EXPECT_TRUE(matches_subscription(usual, step)) << "a user has chosen the member";
  step.actor = "system";
  EXPECT_FALSE(matches_subscription(usual, step));
  EXPECT_TRUE(matches_subscription(subscription_to({"all"}), step));
  AuditRecord pause = step;
  pause.action = "change.pause";
  EXPECT_TRUE(matches_subscription(usual, pause));
  usual.receiver_type = ReceiverType::spring_refresh;
  EXPECT_TRUE(matches_subscription(usual, step));
}

TEST(Events, AreSelectedByPlace) {
  EXPECT_TRUE(matches_subscription(subscription_to({"all"}, "prod", "shop"), kPublished));
  EXPECT_FALSE(matches_subscription(subscription_to({"all"}, "dev"), kPublished));
  EXPECT_FALSE(matches_subscription(subscription_to({"all"}, "", "shop2"), kPublished));
  EXPECT_TRUE(matches_subscription(subscription_to({"all"}, "prod", "shop"), make_record("environment.update", "prod")))
      << "the rules of an environment concern all of its applications";
  EXPECT_TRUE(
      matches_subscription(subscription_to({"all"}, "prod", "shop"), make_record("schema.put", "*/shop/*/a.yaml")));
  EXPECT_FALSE(matches_subscription(subscription_to({"all"}, "prod"), make_record("user.create", "li")));
  EXPECT_TRUE(matches_subscription(subscription_to({"access"}, "prod"),
                                   make_record("grant.add", "li", R"({"environment":"prod"})")));
}

TEST(Events, OfARestoreBelongToTheApplicationsThatItChanges) {
  const AuditRecord restored = make_record("config.restore", "prod/shop", R"({"backup":"x","configs":2})");
  EXPECT_TRUE(matches_subscription(subscription_to(default_event_types(), "prod", "shop"), restored));
  EXPECT_FALSE(matches_subscription(subscription_to(default_event_types(), "prod", "mail"), restored));
  EXPECT_FALSE(matches_subscription(subscription_to(default_event_types(), "dev", "shop"), restored));
}

TEST(Events, OfAChangeBelongToItsApplication) {
  const AuditRecord comment = make_record("change.comment", "prod/shop/#12", R"({"text":"the old key was leaked"})");
  EXPECT_TRUE(matches_subscription(subscription_to({"change"}, "prod", "shop"), comment));
  EXPECT_TRUE(matches_subscription(subscription_to({"change"}, "prod"), comment));
  EXPECT_FALSE(matches_subscription(subscription_to({"change"}, "", "mail"), comment));
  const AuditRecord old = make_record("change_request.comment", "prod/12", R"({"text":"the old key was leaked"})");
  EXPECT_FALSE(matches_subscription(subscription_to({"all"}, "", "mail"), old)) << "it does not name its application";
}

TEST(Events, OfAPublishedChangeAreNotRepeatedForAWebhookThatGetsItsReleases) {
  const AuditRecord published = make_record("change.publish", "prod/shop/#12");
  Subscription usual = subscription_to(default_event_types());
  usual.receiver_type = ReceiverType::webhook;
  EXPECT_FALSE(matches_subscription(usual, published));
  EXPECT_TRUE(matches_subscription(subscription_to({"change"}), published));
  usual.receiver_type = ReceiverType::slack;
  EXPECT_TRUE(matches_subscription(usual, published));
}

TEST(Events, RefreshSpringApplicationsOnlyIfTheirConfigsMayHaveChanged) {
  Subscription refresh = subscription_to({"all"}, "prod", "shop");
  refresh.receiver_type = ReceiverType::spring_refresh;
  const auto refreshes = [&](const std::string& action) {
    return matches_subscription(
        refresh, make_record(action, action.starts_with("change.") ? "prod/shop/#12" : "prod/shop/default/a.yaml"));
  };
  for (const std::string action : {"config.publish", "config.delete", "config.rollback", "change.start", "change.step",
                                   "change.stop", "change.publish"})
    EXPECT_TRUE(refreshes(action)) << action;
  for (const std::string action :
       {"change.open", "change.comment", "change.approve", "change.pause", "change.wait", "draft.save", "schema.put"})
    EXPECT_FALSE(refreshes(action)) << action;
}

TEST(Events, OfWeakenedRulesReachTheUsualGroups) {
  EXPECT_TRUE(matches_subscription(subscription_to(default_event_types()),
                                   make_record("environment.update", "prod", R"({"weakened":["approvals"]})")));
  EXPECT_FALSE(matches_subscription(subscription_to(default_event_types()),
                                    make_record("environment.update", "prod", R"({"approvals":2})")));
}

TEST(Events, OfAnEmergencyBelongToTheGroupOfEmergencies) {
  const AuditRecord record =
      make_record("config.rollback", "prod/shop/default/a.yaml", R"({"emergency":true,"reason":"outage"})");
  EXPECT_TRUE(matches_subscription(subscription_to({"emergency"}), record));
  EXPECT_EQ(parse_emergency_info(record).reason, "outage");
  EXPECT_FALSE(matches_subscription(subscription_to({"emergency"}), kPublished));
}

TEST(Events, RejectUnknownGroupsAndListTheKnownOnes) {
  const std::vector<std::string> invalid{"publish", "publsh"};
  const auto checked = validate_event_types(invalid);
  ASSERT_FALSE(checked);
  EXPECT_THAT(checked.error().message, HasSubstr("\"publsh\""));
  EXPECT_THAT(checked.error().message, HasSubstr("rollback"));
  EXPECT_FALSE(validate_event_types({}));
  EXPECT_TRUE(validate_event_types(default_event_types()));
}

TEST(Events, OfATeamReachNoSubscriptionOfOneApplication) {
  for (const AuditRecord& record :
       {make_record("team.rules", "travel", R"({"environment":"prod","weakened":["approvals"]})"),
        make_record("team.grant", "travel", R"({"environment":"prod","application":"","team":"travel"})"),
        make_record("grant.add", "li", R"({"environment":"prod","application":"","team":"travel"})")}) {
    EXPECT_FALSE(matches_subscription(subscription_to({"all"}, "prod", "shop"), record)) << record.action;
    EXPECT_TRUE(matches_subscription(subscription_to({"all"}, "prod"), record)) << record.action;
  }
}

TEST(KeyExpiry, IsAUsualEventForTheApplicationsOfTheAccessKey) {
  const AuditRecord expiring =
      make_record("key.expiring", "ck_1", R"({"environment":"","applications":["mail","shop"]})");
  EXPECT_TRUE(matches_subscription(subscription_to(default_event_types()), expiring));
  EXPECT_TRUE(matches_subscription(subscription_to(default_event_types(), "prod", "shop"), expiring));
  EXPECT_FALSE(matches_subscription(subscription_to(default_event_types(), "prod", "ledger"), expiring));
  EXPECT_FALSE(covers_access_key_applications(subscription_to(default_event_types(), "prod", "shop"), expiring));
}

}  // namespace
}  // namespace cc::notifications
