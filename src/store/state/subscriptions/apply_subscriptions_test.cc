#include <algorithm>
#include <string>

#include "model/sealed.h"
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
    auto command = commands.make();
    auto& what = *command.mutable_put_subscription();
    what.set_name(name);
    what.set_environment(environment);
    what.set_events("publish,delete");
    what.set_form("webhook");
    what.set_language("en");
    what.set_address(std::string(kSealedMagic) + "address");
    what.set_after(after);
    return command;
  }
  log::Command record(const Subscription& of, std::uint64_t position,
                      std::initializer_list<std::pair<std::uint64_t, const char*>> deliveries = {}) {
    auto command = commands.make();
    auto& progress = *command.mutable_record_deliveries()->add_progress();
    progress.set_subscription(of.name);
    progress.set_made(of.made);
    progress.set_position(position);
    for (const auto& [first, state] : deliveries) {
      auto& one = *progress.add_deliveries();
      one.set_first(first);
      one.set_last(first);
      one.set_state(state);
    }
    return command;
  }
  Subscription only() const { return queries.subscriptions().value().at(0); }
  std::vector<std::uint64_t> deliveries(std::optional<Delivery::State> which = {}) const {
    std::vector<std::uint64_t> ids;
    for (const Delivery& each : queries.deliveries("a", which, {.limit = 1000}).value().items)
      ids.push_back(each.first);
    return ids;
  }
};

TEST_F(Subscriptions, BeginWithTheNextEvent) {
  done(commands.publish(kKey, "a: 1"));
  done(put("a"));
  const NotificationFeed feed(file, 1);
  EXPECT_THAT(feed.changes(only().position, 100, {}).value().records, IsEmpty());
  done(commands.publish(kKey, "a: 2"));
  const auto changes = feed.changes(only().position, 100, {}).value();
  ASSERT_THAT(changes.records, SizeIs(1));
  EXPECT_EQ(changes.records[0].target, kKey);
  const auto config = feed.config_change(kKey, changes.records[0].revision, {}).value();
  EXPECT_EQ(config.before->content.unguarded(), "a: 1");
  EXPECT_EQ(config.after->content.unguarded(), "a: 2");
}

TEST_F(Subscriptions, AreStoredEncrypted) {
  auto command = put("a");
  command.mutable_put_subscription()->set_address("https://hooks.example.com/token");
  EXPECT_NE(run(command).code(), 0);
}

TEST_F(Subscriptions, RejectAChangeBasedOnAnOlderState) {
  done(put("a"));
  const log::Outcome outcome = run(put("a", "prod"));
  EXPECT_EQ(outcome.details(), R"({"outdated":true})");
  done(put("a", "prod", only().revision));
  EXPECT_EQ(only().environment, "prod");
}

TEST_F(Subscriptions, AreLimitedForEachScope) {
  done(commands.publish(kKey, "a: 1"));
  const auto of_shop = [&](const std::string& name, const std::string& environment, Revision after) {
    auto command = put(name, environment, after);
    command.mutable_put_subscription()->set_application("shop");
    return command;
  };
  const auto revision_of = [&](const std::string& name) {
    const auto all = queries.subscriptions().value();
    return std::ranges::find(all, name, &Subscription::name)->revision;
  };
  for (int i = 0; i < 250; ++i)
    done(of_shop(std::to_string(i), "dev", 0));
  EXPECT_EQ(static_cast<Code>(run(of_shop("more", "dev", 0)).code() - 1), Code::exhausted);
  done(of_shop("0", "dev", revision_of("0")));
  done(put("all", "dev"));
  done(of_shop("more", "prod", 0));
  EXPECT_EQ(static_cast<Code>(run(of_shop("more", "dev", revision_of("more"))).code() - 1), Code::exhausted);
}

TEST_F(Subscriptions, IgnoreProgressOfAnEarlierSubscriptionWithTheSameName) {
  done(put("a"));
  const Subscription before = only();
  done(record(before, before.position + 5, {{3, "delivered"}, {4, "failed"}}));
  EXPECT_EQ(only().position, before.position + 5);
  EXPECT_THAT(deliveries(), ElementsAre(4, 3));
  EXPECT_THAT(deliveries(Delivery::State::failed), ElementsAre(4));

  auto remove = commands.make();
  remove.mutable_delete_subscription()->set_name("a");
  done(remove);
  done(put("a"));
  const std::uint64_t position = only().position;
  done(record(before, position + 100, {{5, "delivered"}}));
  EXPECT_EQ(only().position, position);
  EXPECT_THAT(deliveries(), IsEmpty());
}

TEST_F(Subscriptions, RetryFailedDeliveries) {
  done(put("a"));
  done(record(only(), only().position, {{3, "delivered"}, {4, "failed"}, {5, "failed"}}));
  const NotificationFeed feed(file, 1);
  const auto before = feed.generation({}).value();
  auto retry = commands.make();
  retry.mutable_repeat_deliveries()->set_name("a");
  done(retry);
  EXPECT_THAT(feed.waiting("a", {}).value(), SizeIs(2));
  EXPECT_FALSE(feed.generation({}).value() == before);
  retry = commands.make();
  retry.mutable_repeat_deliveries()->set_name("a");
  retry.mutable_repeat_deliveries()->add_deliveries(99);
  EXPECT_EQ(static_cast<Code>(run(retry).code() - 1), Code::not_found);
}

TEST_F(Subscriptions, ListAndRetryTheMessageThatIsFailingNow) {
  done(put("a"));
  const std::uint64_t position = only().position, failing = position + 1;
  auto refused = record(only(), position, {{failing, "waiting"}});
  refused.mutable_record_deliveries()->mutable_progress(0)->set_attempts(1);
  done(refused);
  EXPECT_THAT(deliveries(Delivery::State::waiting), ElementsAre(failing));

  const NotificationFeed feed(file, 1);
  for (const bool by_id : {false, true}) {
    const auto before = feed.generation({}).value();
    auto retry = commands.make();
    retry.mutable_repeat_deliveries()->set_name("a");
    if (by_id) retry.mutable_repeat_deliveries()->add_deliveries(failing);
    done(retry);
    EXPECT_FALSE(feed.generation({}).value() == before) << "the leader notices it";
  }

  done(record(only(), failing, {{failing, "delivered"}}));
  EXPECT_THAT(deliveries(Delivery::State::delivered), ElementsAre(failing));
  done(record(only(), failing, {{failing + 2, "waiting"}}));
  done(record(only(), failing + 5));
  EXPECT_THAT(deliveries(Delivery::State::waiting), IsEmpty()) << "it does not match the subscription any more";
}

TEST_F(Subscriptions, EndAfterReportingTheDeletionOfTheirPlace) {
  done(put("a", "staging"));
  auto remove = commands.make();
  remove.mutable_delete_environment()->set_name("staging");
  done(remove);
  EXPECT_THAT(queries.subscriptions().value(), IsEmpty());
  const NotificationFeed feed(file, 1);
  const auto ending = feed.subscriptions({}).value();
  ASSERT_THAT(ending, SizeIs(1));
  EXPECT_EQ(ending[0].until, feed.newest({}).value());
  done(record(ending[0], ending[0].until));
  EXPECT_THAT(feed.subscriptions({}).value(), IsEmpty());
}

TEST_F(Subscriptions, KeepTheLatestDeliveries) {
  done(put("a"));
  for (std::uint64_t first = 1; first <= 400; first += 100) {
    auto command = record(only(), 0);
    for (std::uint64_t i = first; i < first + 100; ++i) {
      auto& one = *command.mutable_record_deliveries()->mutable_progress(0)->add_deliveries();
      one.set_first(i);
      one.set_state(i == 1 ? "failed" : "delivered");
    }
    done(command);
  }
  EXPECT_THAT(deliveries(), SizeIs(301));
  EXPECT_EQ(deliveries().back(), 1u) << "one that was given up is not pushed out by others";
}

}  // namespace
}  // namespace cc::state
