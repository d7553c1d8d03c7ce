#include <algorithm>
#include <string>

#include "model/encrypted_content.h"
#include "store/state/feed/notification_feed.h"
#include "store/state/state_fixture.h"

namespace cc::state {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;
using testing::SizeIs;

class Subscriptions : public StateTest {
 protected:
  log::Command put(const std::string& name, const std::string& environment = "", Revision after = 0) {
    auto command = commands.make_command();
    auto& op = *command.mutable_put_subscription();
    op.set_name(name);
    op.set_environment(environment);
    op.set_events("publish,delete");
    op.set_receiver_type("webhook");
    op.set_language("en");
    op.set_url(std::string(kEncryptedContentMagic) + "address");
    op.set_expected_revision(after);
    return command;
  }
  log::Command record(const Subscription& target, std::uint64_t position,
                      std::initializer_list<std::pair<std::uint64_t, const char*>> deliveries = {}) {
    auto command = commands.make_command();
    auto& progress = *command.mutable_record_deliveries()->add_progress();
    progress.set_subscription(target.name);
    progress.set_created_revision(target.create_revision);
    progress.set_position(position);
    for (const auto& [first, state] : deliveries) {
      auto& item = *progress.add_deliveries();
      item.set_first_id(first);
      item.set_last_id(first);
      item.set_state(state);
    }
    return command;
  }
  Subscription only() const { return queries.list_subscriptions().value().at(0); }
  std::vector<std::uint64_t> deliveries(std::optional<NotificationDelivery::State> which = {}) const {
    std::vector<std::uint64_t> ids;
    for (const NotificationDelivery& entry : queries.list_deliveries("a", which, {.limit = 1000}).value().items)
      ids.push_back(entry.first_audit_id);
    return ids;
  }
};

TEST_F(Subscriptions, OfTheApplicationsOfATeamHaveOneQuota) {
  run_ok(commands.put_team("sales"));
  for (const char* application : {"shop", "till"}) {
    log::Command command = commands.make_command();
    command.mutable_put_application()->set_name(application);
    command.mutable_put_application()->set_team("sales");
    run_ok(command);
  }
  const auto subscribe = [&](const std::string& name, const char* environment, const char* application) {
    log::Command command = put(name, environment);
    command.mutable_put_subscription()->set_application(application);
    return command;
  };
  for (int i = 0; i < 250; ++i)
    apply(subscribe(std::to_string(i), "dev", "shop"));
  EXPECT_THAT(run(subscribe("a", "dev", "till")), IsRejected(Code::exhausted));
  run_ok(subscribe("a", "prod", "till"));
  EXPECT_EQ(only().application_team, "sales");
}

TEST_F(Subscriptions, BeginWithTheNextEvent) {
  run_ok(commands.publish(kTestConfigAddress, "a: 1"));
  run_ok(put("a"));
  const NotificationFeed feed(file, 1);
  EXPECT_THAT(feed.read_audit_batch(only().last_processed_audit_id, 100, {}).value().records, IsEmpty());
  run_ok(commands.publish(kTestConfigAddress, "a: 2"));
  const auto changes = feed.read_audit_batch(only().last_processed_audit_id, 100, {}).value();
  ASSERT_THAT(changes.records, SizeIs(1));
  EXPECT_EQ(changes.records[0].target, kTestConfigAddress);
  const auto config = feed.get_config_change(kTestConfigAddress, changes.records[0].revision, {}).value();
  EXPECT_EQ(config.before->content.unchecked_bytes(), "a: 1");
  EXPECT_EQ(config.after->content.unchecked_bytes(), "a: 2");
}

TEST_F(Subscriptions, AreStoredEncrypted) {
  auto command = put("a");
  command.mutable_put_subscription()->set_url("https://hooks.example.com/token");
  EXPECT_NE(run(command).code(), 0);
}

TEST_F(Subscriptions, RejectAChangeBasedOnAnOlderState) {
  run_ok(put("a"));
  const log::Outcome outcome = run(put("a", "prod"));
  EXPECT_EQ(outcome.details(), R"({"outdated":true})");
  run_ok(put("a", "prod", only().revision));
  EXPECT_EQ(only().environment, "prod");
}

TEST_F(Subscriptions, AreLimitedForEachScope) {
  run_ok(commands.publish(kTestConfigAddress, "a: 1"));
  const auto put_shop_subscription = [&](const std::string& name, const std::string& environment, Revision after) {
    auto command = put(name, environment, after);
    command.mutable_put_subscription()->set_application("shop");
    return command;
  };
  const auto get_revision = [&](const std::string& name) {
    const auto all = queries.list_subscriptions().value();
    return std::ranges::find(all, name, &Subscription::name)->revision;
  };
  for (int i = 0; i < 250; ++i)
    run_ok(put_shop_subscription(std::to_string(i), "dev", 0));
  EXPECT_EQ(static_cast<Code>(run(put_shop_subscription("more", "dev", 0)).code() - 1), Code::exhausted);
  run_ok(put_shop_subscription("0", "dev", get_revision("0")));
  run_ok(put("all", "dev"));
  run_ok(put_shop_subscription("more", "prod", 0));
  EXPECT_EQ(static_cast<Code>(run(put_shop_subscription("more", "dev", get_revision("more"))).code() - 1),
            Code::exhausted);
}

TEST_F(Subscriptions, IgnoreProgressOfAnEarlierSubscriptionWithTheSameName) {
  run_ok(put("a"));
  const Subscription before = only();
  run_ok(record(before, before.last_processed_audit_id + 5, {{3, "delivered"}, {4, "failed"}}));
  EXPECT_EQ(only().last_processed_audit_id, before.last_processed_audit_id + 5);
  EXPECT_THAT(deliveries(), ElementsAre(4, 3));
  EXPECT_THAT(deliveries(NotificationDelivery::State::failed), ElementsAre(4));

  auto remove = commands.make_command();
  remove.mutable_delete_subscription()->set_name("a");
  run_ok(remove);
  run_ok(put("a"));
  const std::uint64_t position = only().last_processed_audit_id;
  run_ok(record(before, position + 100, {{5, "delivered"}}));
  EXPECT_EQ(only().last_processed_audit_id, position);
  EXPECT_THAT(deliveries(), IsEmpty());
}

TEST_F(Subscriptions, RetryFailedDeliveries) {
  run_ok(put("a"));
  run_ok(record(only(), only().last_processed_audit_id, {{3, "delivered"}, {4, "failed"}, {5, "failed"}}));
  const NotificationFeed feed(file, 1);
  const auto before = feed.read_subscriptions_fingerprint({}).value();
  auto retry = commands.make_command();
  retry.mutable_retry_deliveries()->set_name("a");
  run_ok(retry);
  EXPECT_THAT(feed.list_pending_deliveries("a", {}).value(), SizeIs(2));
  EXPECT_FALSE(feed.read_subscriptions_fingerprint({}).value() == before);
  retry = commands.make_command();
  retry.mutable_retry_deliveries()->set_name("a");
  retry.mutable_retry_deliveries()->add_deliveries(99);
  EXPECT_EQ(static_cast<Code>(run(retry).code() - 1), Code::not_found);
}

TEST_F(Subscriptions, ListAndRetryTheMessageThatIsFailingNow) {
  run_ok(put("a"));
  const std::uint64_t position = only().last_processed_audit_id, failing = position + 1;
  auto refused = record(only(), position, {{failing, "waiting"}});
  refused.mutable_record_deliveries()->mutable_progress(0)->set_attempts(1);
  run_ok(refused);
  EXPECT_THAT(deliveries(NotificationDelivery::State::waiting), ElementsAre(failing));

  const NotificationFeed feed(file, 1);
  for (const bool by_id : {false, true}) {
    const auto before = feed.read_subscriptions_fingerprint({}).value();
    auto retry = commands.make_command();
    retry.mutable_retry_deliveries()->set_name("a");
    if (by_id) retry.mutable_retry_deliveries()->add_deliveries(failing);
    run_ok(retry);
    EXPECT_FALSE(feed.read_subscriptions_fingerprint({}).value() == before) << "the leader notices it";
  }

  run_ok(record(only(), failing, {{failing, "delivered"}}));
  EXPECT_THAT(deliveries(NotificationDelivery::State::delivered), ElementsAre(failing));
  run_ok(record(only(), failing, {{failing + 2, "waiting"}}));
  run_ok(record(only(), failing + 5));
  EXPECT_THAT(deliveries(NotificationDelivery::State::waiting), IsEmpty())
      << "it does not match the subscription any more";
}

TEST_F(Subscriptions, EndAfterReportingTheDeletionOfTheirPlace) {
  run_ok(put("a", "staging"));
  auto remove = commands.make_command();
  remove.mutable_delete_environment()->set_name("staging");
  run_ok(remove);
  EXPECT_THAT(queries.list_subscriptions().value(), IsEmpty());
  const NotificationFeed feed(file, 1);
  const auto ending = feed.list_subscriptions({}).value();
  ASSERT_THAT(ending, SizeIs(1));
  EXPECT_EQ(ending[0].stop_after_audit_id, feed.read_latest_audit_id({}).value());
  run_ok(record(ending[0], ending[0].stop_after_audit_id));
  EXPECT_THAT(feed.list_subscriptions({}).value(), IsEmpty());
}

TEST_F(Subscriptions, KeepTheLatestDeliveries) {
  run_ok(put("a"));
  for (std::uint64_t first = 1; first <= 400; first += 100) {
    auto command = record(only(), 0);
    for (std::uint64_t i = first; i < first + 100; ++i) {
      auto& item = *command.mutable_record_deliveries()->mutable_progress(0)->add_deliveries();
      item.set_first_id(i);
      item.set_state(i == 1 ? "failed" : "delivered");
    }
    run_ok(command);
  }
  EXPECT_THAT(deliveries(), SizeIs(301));
  EXPECT_EQ(deliveries().back(), 1u) << "one that was given up is not pushed out by others";
}

}  // namespace
}  // namespace cc::state
