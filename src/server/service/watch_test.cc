#include "server/service/watch.h"

#include <gmock/gmock.h>

#include "base/test_errors.h"
#include "server/service/configs/configs.h"
#include "server/service/test_node.h"

namespace cc::service {
namespace {

using std::chrono::milliseconds;
using std::chrono::minutes;
using testing::ElementsAre;
using testing::IsEmpty;

struct WatchOutcome {
  std::vector<std::string> keys;
  std::vector<Revision> revisions;
  Revision revision = 0;
  std::optional<Error> refused;
  bool stopping = false;
};

Task<WatchOutcome> watch(ServiceContext& services, SessionPtr session, std::vector<view::WatchKey> interests,
                         SteadyTime deadline) {
  Watch watch(services, std::move(session), {}, std::move(interests), {});
  while (watch.arm_if_unchanged(deadline))
    co_await watch.async_wait();
  WatchOutcome ended{.refused = watch.error(), .stopping = watch.is_server_stopping()};
  if (ended.refused) co_return ended;
  const auto changes = watch.collect_changes();
  ended.revision = changes.resume_revision;
  for (const ReleasePtr& release : changes.releases) {
    ended.keys.push_back(release->address_text);
    ended.revisions.push_back(release->revision);
  }
  co_return ended;
}

class WatchTest : public testing::Test {
 protected:
  Revision publish(const std::string& key, const std::string& content = "x") {
    const auto change = node.run(service::publish_config(
        node.services(), node.admin_context(),
        {.address = ConfigAddress::parse(key).value(), .source = NewContent{content, ConfigFormat::text}}));
    if (!change) throw std::runtime_error(change.error().message);
    return change->revision;
  }
  // A change as a commit delivers it to this thread.
  static ConfigChangeEvent change(const std::string& key, Revision revision) {
    auto release = std::make_shared<Release>();
    release->address = ConfigAddress::parse(key).value();
    release->address_text = key;
    release->revision = revision;
    return {.revision = revision, .release = release};
  }
  auto start(std::vector<view::WatchKey> interests, const std::string& token, SteadyTime::duration wait = minutes(5)) {
    return node.start(
        watch(node.services(), node.make_context(token).session, std::move(interests), node.clock().now() + wait));
  }
  auto start(std::vector<view::WatchKey> interests, SteadyTime::duration wait = minutes(5)) {
    return start(std::move(interests), node.make_bearer_token("admin"), wait);
  }

  TestNode node;
};

TEST_F(WatchTest, ReturnsNewerReleasesImmediately) {
  const auto revision = publish("dev/shop/default/a");
  auto watching = start({{.address = "dev/shop/default/a", .after_revision = revision - 1}});
  EXPECT_TRUE(watching->done());
  EXPECT_THAT(watching->wait_for_result().revisions, ElementsAre(revision));
}

TEST_F(WatchTest, WakesForTheNextChange) {
  const auto revision = publish("dev/shop/default/a");
  auto watching = start({{.address = "dev/shop/default/a", .after_revision = revision}});
  EXPECT_FALSE(watching->done());
  EXPECT_EQ(node.view().waiter_count(), 1u);
  publish("dev/shop/default/ab");
  EXPECT_FALSE(watching->done());
  const auto next = publish("dev/shop/default/a", "y");
  EXPECT_THAT(watching->wait_for_result().revisions, ElementsAre(next));
  EXPECT_EQ(node.view().waiter_count(), 0u);
}

TEST_F(WatchTest, WakesForADeletion) {
  const auto revision = publish("dev/shop/default/a");
  auto watching = start({{.address = "dev/shop/default/a", .after_revision = revision}});
  const auto deleted = node.run(
      delete_config(node.services(), node.admin_context(), ConfigAddress::parse("dev/shop/default/a").value(), "", {}));
  EXPECT_THAT(watching->wait_for_result().revisions, ElementsAre(deleted->revision));
}

TEST_F(WatchTest, SeesAChangeBetweenTheResponseAndTheNextRequest) {
  const SteadyTime deadline = node.clock().now() + minutes(1);
  Watch watch(node.services(), node.admin_context().session, {},
              {{.address = "dev/shop/", .is_prefix = true, .after_revision = 0}}, {});
  auto published = publish("dev/shop/default/a", "0");
  for (int i = 1; i <= 20; ++i) {
    ASSERT_FALSE(watch.arm_if_unchanged(deadline));
    const auto received = watch.collect_changes();
    ASSERT_THAT(received.releases, testing::SizeIs(1));
    ASSERT_EQ(received.releases[0]->revision, published);
    published = publish("dev/shop/default/" + std::string(i % 2 == 0 ? "a" : "b"), std::to_string(i));
    watch.advance_to(received.resume_revision);
  }
}

TEST_F(WatchTest, SeesAChangeBetweenTwoWaits) {
  // The second change arrives after the first has woken the watcher, and before the watcher runs.
  const auto seen = publish("dev/shop/default/a", "0");
  auto watching = start({{.address = "dev/shop/default/a", .after_revision = seen}});
  node.view().update(view::pack_releases(std::vector{change("dev/shop/default/a", seen + 1)}), seen + 1);
  EXPECT_EQ(node.view().waiter_count(), 0u) << "woken, and has not run yet";
  node.view().update(view::pack_releases(std::vector{change("dev/shop/default/a", seen + 2)}), seen + 2);
  EXPECT_THAT(watching->wait_for_result().revisions, ElementsAre(seen + 2));

  // The third arrives between that response and the next wait.
  node.view().update(view::pack_releases(std::vector{change("dev/shop/default/a", seen + 3)}), seen + 3);
  watching = start({{.address = "dev/shop/default/a", .after_revision = seen + 2}});
  EXPECT_TRUE(watching->done());
  EXPECT_THAT(watching->wait_for_result().revisions, ElementsAre(seen + 3));
}

TEST_F(WatchTest, SeesAChangeWhileItReadsAgain) {
  // After a change that it may not see, it waits again; the change that it may see arrives before it has run.
  node.create_user("vera", {{.role = Role::viewer, .scope = {.application = "shop"}}});
  const auto seen = publish("dev/other/default/a");
  auto watching =
      start({{.address = "dev/", .is_prefix = true, .after_revision = seen}}, node.make_bearer_token("vera"));
  node.view().update(view::pack_releases(std::vector{change("dev/other/default/a", seen + 1)}), seen + 1);
  node.view().update(view::pack_releases(std::vector{change("dev/shop/default/a", seen + 2)}), seen + 2);
  EXPECT_THAT(watching->wait_for_result().keys, ElementsAre("dev/shop/default/a"));
}

TEST_F(WatchTest, SkipsManyHiddenConfigsWithoutBlockingTheThread) {
  node.create_user("vera", {{.role = Role::viewer, .scope = {.application = "shop"}}});
  const Revision before = node.view().revision();
  std::vector<ConfigChangeEvent> events;
  for (int i = 1; i <= 20'000; ++i)
    events.push_back(change("dev/other/default/" + std::to_string(i), before + i));
  const Revision visible = before + 20'001;
  events.push_back(change("dev/shop/default/a", visible));
  node.view().update(view::pack_releases(events), visible);

  Watch watch(node.services(), node.make_context(node.make_bearer_token("vera")).session, {},
              {{.address = "dev/", .is_prefix = true, .after_revision = 0}}, {});
  const SteadyTime deadline = node.clock().now() + minutes(1);
  int turns = 0;
  while (watch.arm_if_unchanged(deadline)) {
    EXPECT_EQ(node.view().waiter_count(), 0u) << "there is more to look at";
    ++turns;
  }
  EXPECT_GE(turns, 4);
  const auto received = watch.collect_changes(10);
  ASSERT_EQ(received.releases.size(), 1u);
  EXPECT_EQ(received.releases[0]->revision, visible);
  EXPECT_EQ(received.resume_revision, visible);
  watch.advance_to(received.resume_revision);
  EXPECT_TRUE(watch.arm_if_unchanged(deadline));
  EXPECT_EQ(node.view().waiter_count(), 1u);
}

TEST_F(WatchTest, EndsAtTheLatestReleaseDespiteConcurrentPublishes) {
  const std::vector<std::string> keys{"dev/shop/default/a", "dev/shop/default/b", "dev/shop/default/c"};
  constexpr int kPerPublisher = 30;
  std::vector<std::vector<RequestContext>> calls(keys.size());
  std::vector<std::shared_ptr<TestNode::TaskHandle<Revision>>> publishers;
  for (std::size_t k = 0; k < keys.size(); ++k) {
    for (int i = 0; i < kPerPublisher; ++i)
      calls[k].push_back(node.admin_context());
    publishers.push_back(
        node.start([](ServiceContext& services, std::string key, std::vector<RequestContext>& out) -> Task<Revision> {
          Revision last = 0;
          for (std::size_t i = 0; i < out.size(); ++i) {
            const auto change =
                co_await service::publish_config(services, out[i],
                                                 {.address = ConfigAddress::parse(key).value(),
                                                  .source = NewContent{std::to_string(i), ConfigFormat::text}});
            last = change.value().revision;
          }
          co_return last;
        }(node.services(), keys[k], calls[k])));
  }
  std::vector<std::shared_ptr<TestNode::TaskHandle<Revision>>> watchers;
  for (const std::string& key : keys) {
    watchers.push_back(node.start([](ServiceContext& services, SessionPtr session, std::string out) -> Task<Revision> {
      Revision seen = 0;
      for (;;) {
        const WatchOutcome ended =
            co_await watch(services, session, {{.address = out, .after_revision = seen}}, SteadyTime::max());
        if (ended.revisions.empty() || ended.revisions.front() <= seen) throw std::runtime_error("went back");
        seen = ended.revisions.front();
        if (services.view.find(out)->content.unchecked_bytes() == std::to_string(kPerPublisher - 1)) co_return seen;
      }
    }(node.services(), node.admin_context().session, key)));
  }
  for (std::size_t k = 0; k < keys.size(); ++k)
    EXPECT_EQ(watchers[k]->wait_for_result(), publishers[k]->wait_for_result());
}

TEST_F(WatchTest, ReturnsNothingAfterATimeout) {
  const auto revision = publish("dev/shop/default/a");
  auto watching = start({{.address = "dev/shop/default/a", .after_revision = revision}}, milliseconds(5));
  EXPECT_FALSE(watching->done());
  node.clock().advance(milliseconds(5));
  const auto ended = watching->wait_for_result();
  EXPECT_THAT(ended.keys, IsEmpty());
  EXPECT_EQ(ended.revision, revision);
  EXPECT_FALSE(ended.refused);
}

TEST_F(WatchTest, EndsAtShutdown) {
  auto watching = start({{.address = "dev/shop/default/a", .after_revision = 0}});
  cancel_waiting_requests(node.services());
  EXPECT_TRUE(watching->wait_for_result().stopping);
}

TEST_F(WatchTest, FreesItsMemoryWhenTheClientDisconnects) {
  const std::string token = node.make_bearer_token("admin");
  const SessionPtr session = node.make_context(token).session;
  auto watching = start({{.address = "dev/shop/default/a", .after_revision = 0},
                         {.address = "dev/", .is_prefix = true, .after_revision = 0}},
                        token);
  EXPECT_EQ(node.view().waiter_count(), 1u);
  EXPECT_EQ(session->change_listener_count(), 1u);
  watching->cancel();
  node.run_until([&] { return watching->done(); });
  EXPECT_TRUE(watching->has_exception());
  EXPECT_EQ(node.view().waiter_count(), 0u);
  EXPECT_EQ(session->change_listener_count(), 0u);
  publish("dev/shop/default/a");
}

TEST_F(WatchTest, RefusesLongListsWithoutMemory) {
  node.services().watch_memory.max_bytes = 1u << 20;
  std::vector<view::WatchKey> many;
  for (int i = 0; i < 2000; ++i)
    many.push_back({.address = "dev/shop/default/" + std::to_string(i), .after_revision = 0});
  auto first = start(many);
  EXPECT_FALSE(first->done());
  const auto second = start(many)->wait_for_result();
  ASSERT_TRUE(second.refused);
  EXPECT_THAT(second.refused->message, HasReason("watch_memory_exhausted"));
  auto usual = start({{.address = "dev/shop/default/a", .after_revision = 0}});
  EXPECT_FALSE(usual->done());
  first->cancel();
  node.run_until([&] { return first->done(); });
  auto third = start(many);
  EXPECT_FALSE(third->done());
  cancel_waiting_requests(node.services());
  EXPECT_TRUE(third->wait_for_result().stopping);
  EXPECT_TRUE(usual->wait_for_result().stopping);
  EXPECT_EQ(node.services().watch_memory.used_bytes, 0u);
}

TEST(WatchMemory, KeepsRoomForOwnersThatUseLittle) {
  const auto ann = identity::QuotaOwner::from_user("ann"), bob = identity::QuotaOwner::from_user("bob");
  WatchMemoryBudget memory{.max_bytes = 1u << 20};
  {
    WatchMemoryBudget::Reservation first(memory), second(memory);
    first.grow(ann, memory.max_bytes);
    EXPECT_FALSE(second.check_capacity(ann, 100'000));
    EXPECT_TRUE(second.check_capacity(bob, 100'000));
  }
  EXPECT_TRUE(memory.bytes_by_owner.empty());
}

TEST_F(WatchTest, ReturnsAndWakesOnlyForReadableConfigsOfAPrefix) {
  node.create_user("vera", {{.role = Role::viewer, .scope = {.application = "shop"}}});
  publish("dev/other/default/a");
  auto watching = start({{.address = "dev/", .is_prefix = true, .after_revision = 0}}, node.make_bearer_token("vera"));
  EXPECT_FALSE(watching->done());
  publish("dev/other/default/b");
  node.run_until_idle();
  EXPECT_FALSE(watching->done());
  const auto readable = publish("dev/shop/default/a");
  const auto ended = watching->wait_for_result();
  EXPECT_THAT(ended.keys, ElementsAre("dev/shop/default/a"));
  EXPECT_EQ(ended.revision, readable);
}

TEST_F(WatchTest, WaitsForARevisionThatOnlyAnotherNodeHas) {
  const auto revision = publish("dev/shop/default/a");
  auto watching = start({{.address = "dev/shop/default/a", .after_revision = revision + 1}});
  publish("dev/shop/default/a", "y");  // the client has this revision from another node
  EXPECT_FALSE(watching->done());
  const auto next = publish("dev/shop/default/a", "z");
  EXPECT_THAT(watching->wait_for_result().revisions, ElementsAre(next));
}

TEST_F(WatchTest, NeverReturnsADecreasingRevision) {
  const auto revision = publish("dev/shop/default/a");
  auto watching = start({{.address = "dev/shop/default/a", .after_revision = revision + 7},
                         {.address = "dev/shop/default/b", .after_revision = revision + 5}},
                        milliseconds(5));
  node.clock().advance(milliseconds(5));
  const auto ended = watching->wait_for_result();
  EXPECT_THAT(ended.keys, IsEmpty());
  EXPECT_EQ(ended.revision, revision + 5) << "further, and what the second has not seen would be missed";
}

TEST_F(WatchTest, EndsWhenTheTokenIsRevoked) {
  auto watching = start({{.address = "dev/shop/default/a", .after_revision = 0}});
  auto other = start({{.address = "dev/shop/default/a", .after_revision = 0}}, node.make_bearer_token("admin"));
  log::Command command;
  command.mutable_revoke_token()->set_token_id(node.last_token_id());
  command.mutable_revoke_token()->set_user("admin");
  command.mutable_revoke_token()->set_expires_ms((node.clock().wall_time() + minutes(60)).time_since_epoch().count());
  node.must_propose(std::move(command));
  const auto ended = other->wait_for_result();
  ASSERT_TRUE(ended.refused);
  EXPECT_EQ(ended.refused->code, Code::unauthenticated);
  node.run_until_idle();
  EXPECT_FALSE(watching->done()) << "it has a token of its own";
}

TEST_F(WatchTest, EndsWhenTheTokenExpires) {
  auto watching =
      start({{.address = "dev/shop/default/a", .after_revision = 0}}, node.make_bearer_token("admin", milliseconds(5)));
  EXPECT_FALSE(watching->done());
  node.clock().advance(milliseconds(5));
  const auto ended = watching->wait_for_result();
  ASSERT_TRUE(ended.refused);
  EXPECT_EQ(ended.refused->code, Code::unauthenticated);
}

TEST_F(WatchTest, SupportsTokensThatOutliveEveryWait) {
  auto watching = start({{.address = "dev/shop/default/a", .after_revision = 0}},
                        node.make_bearer_token("admin", std::chrono::hours(24 * 365 * 400)));
  node.run_until_idle();  // would not return if the wait ended repeatedly
  EXPECT_FALSE(watching->done());
  EXPECT_EQ(node.view().waiter_count(), 1u);
}

TEST_F(WatchTest, ReturnsNothingAtShutdownWithoutPermission) {
  const Grant grant{.role = Role::viewer, .scope = {.application = "shop"}};
  node.create_user("vera", {grant});
  const auto revision = publish("dev/shop/default/a");
  Watch watch(node.services(), node.make_context(node.make_bearer_token("vera")).session, {},
              {{.address = "dev/shop/default/a", .after_revision = revision}}, {});
  ASSERT_TRUE(watch.arm_if_unchanged(node.clock().now() + minutes(1)));
  node.change_grant("vera", grant, true);
  publish("dev/shop/default/a", "secret");
  node.services().stopping = true;
  EXPECT_FALSE(watch.arm_if_unchanged(node.clock().now() + minutes(1)));
  ASSERT_TRUE(watch.error());
  EXPECT_EQ(watch.error()->code, Code::permission_denied);
}

TEST_F(WatchTest, EndsWhenAGrantIsRevoked) {
  const Grant grant{.role = Role::viewer, .scope = {.application = "shop"}};
  node.create_user("vera", {grant});
  auto watching = start({{.address = "dev/shop/default/a", .after_revision = 0}}, node.make_bearer_token("vera"));
  node.change_grant("vera", grant, true);
  const auto ended = watching->wait_for_result();
  ASSERT_TRUE(ended.refused);
  EXPECT_EQ(ended.refused->code, Code::permission_denied);
}

TEST_F(WatchTest, AnswersManyClientsOfOneConfig) {
  const auto revision = publish("dev/shop/default/a");
  const std::string token = node.make_bearer_token("admin");
  std::vector<decltype(start({}))> watching;
  for (int i = 0; i < 500; ++i)
    watching.push_back(start({{.address = "dev/shop/default/a", .after_revision = revision}}, token));
  EXPECT_EQ(node.view().waiter_count(), 500u);
  const auto next = publish("dev/shop/default/a", "y");
  for (auto& item : watching)
    EXPECT_THAT(item->wait_for_result().revisions, ElementsAre(next));
}

TEST_F(WatchTest, EndsALimitedResponseWithACompleteRevision) {
  log::Command command;
  for (int i = 0; i < 10; ++i) {
    auto& item = *command.mutable_publish_configs()->add_configs();
    item.mutable_address()->set_environment("dev");
    item.mutable_address()->set_application("shop");
    item.mutable_address()->set_cluster("default");
    item.mutable_address()->set_name(std::to_string(i));
    item.set_format("text");
  }
  publish("dev/shop/default/first");
  const auto together = node.must_propose(std::move(command)).revision();
  const auto last = publish("dev/shop/default/last");
  Watch watch(node.services(), node.admin_context().session, {},
              {{.address = "dev/", .is_prefix = true, .after_revision = 0}}, {});
  ASSERT_FALSE(watch.arm_if_unchanged(node.clock().now() + minutes(1)));
  const auto first_part = watch.collect_changes(3);
  EXPECT_EQ(first_part.releases.size(), 11u);
  EXPECT_EQ(first_part.resume_revision, together);
  watch.advance_to(first_part.resume_revision);
  const auto rest = watch.collect_changes(3);
  ASSERT_EQ(rest.releases.size(), 1u);
  EXPECT_EQ(rest.releases[0]->revision, last);
  EXPECT_EQ(rest.resume_revision, last);
}

TEST_F(WatchTest, RequiresPermission) {
  node.create_user("vera", {{.role = Role::viewer, .scope = {.environment = "dev", .application = "shop"}}});
  const RequestContext vera = node.make_context(node.make_bearer_token("vera"));
  const auto allowed = [&](const RequestContext& ctx, view::WatchKey watch_key) {
    return authorize_watch(node.services(), ctx, std::vector{std::move(watch_key)}).has_value();
  };
  EXPECT_TRUE(allowed(vera, {.address = "dev/shop/default/a"}));
  EXPECT_TRUE(allowed(vera, {.address = "dev/shop/", .is_prefix = true}));
  EXPECT_TRUE(allowed(vera, {.address = "dev/", .is_prefix = true}));
  EXPECT_TRUE(allowed(vera, {.address = "", .is_prefix = true}));
  EXPECT_FALSE(allowed(vera, {.address = "dev/other/default/a"}));
  EXPECT_FALSE(allowed(vera, {.address = "dev/other/", .is_prefix = true}));
  EXPECT_FALSE(allowed(vera, {.address = "prod/", .is_prefix = true}));
  EXPECT_FALSE(allowed(node.anonymous_context(), {.address = "", .is_prefix = true}));
}

TEST_F(WatchTest, RejectsInvalidAndTooManyKeys) {
  const RequestContext admin = node.admin_context();
  EXPECT_FALSE(authorize_watch(node.services(), admin, {}));
  EXPECT_FALSE(authorize_watch(node.services(), admin, std::vector<view::WatchKey>{{.address = "no-key"}}));
  std::vector<view::WatchKey> many(kMaxWatchKeys, {.address = "dev/a/b/c"});
  EXPECT_TRUE(authorize_watch(node.services(), admin, many));
  many.push_back({.address = "dev/a/b/c"});
  EXPECT_FALSE(authorize_watch(node.services(), admin, many));
}

TEST_F(WatchTest, RejectsAnImpossiblePrefix) {
  const auto verdict = [&](std::size_t size) {
    return authorize_watch(node.services(), node.admin_context(),
                           std::vector<view::WatchKey>{{.address = std::string(size, 'x'), .is_prefix = true}});
  };
  EXPECT_TRUE(verdict(SizeLimits{}.max_address_bytes()));
  const auto refused = verdict(SizeLimits{}.max_address_bytes() + 1);
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, Code::invalid_argument);
  EXPECT_LT(refused.error().message.size(), 200u);
}

}  // namespace
}  // namespace cc::service
