#include "server/redis/edge_copy_writer.h"

#include <list>

#include "base/async/wait_fixture.h"
#include "base/test_errors.h"
#include "server/redis/full_sync.h"
#include "server/redis/redis_fixture.h"
#include "store/state/state_fixture.h"

namespace cc::redis {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;
using testing::SizeIs;

constexpr auto kKey = "prod/shop/default/application.yaml";
constexpr auto kOther = "prod/shop/default/other.yaml";

// A state, a Redis server, and any number of leaders.
class RedisCopyTest : public state::StateTest {
 protected:
  struct Leader {
    Leader(RedisCopyTest& test, std::uint64_t raft_term)
        : copy(test.options, test.keys,
               {.state_file = test.file,
                .commit_notifier = test.committed,
                .wait_until_caught_up = [&test] { return test.caught_up.load(); }},
               status, test.clock),
          thread([this, raft_term](const std::stop_token& stop) { copy.run(stop, raft_term); }) {}
    StatusTracker status;
    EdgeCopyWriter copy;
    std::jthread thread;
  };
  Leader& lead(std::uint64_t raft_term = 1) { return leaders.emplace_back(*this, raft_term); }

  void publish(const std::string& key, const std::string& content) {
    run_ok(commands.publish(key, content));
    committed.notify();
  }
  void remove(const std::string& key) {
    run_ok(commands.delete_config(key));
    committed.notify();
  }

  std::string content(const std::string& key) { return redis.execute({"GET", keys.content_key(key)})->text; }
  OptionalEdgeCopyPosition position() { return read_position(redis, keys).value(); }
  // Waits until the copy is complete.
  void wait_for_sync() {
    ASSERT_TRUE(eventually([&] {
      const OptionalEdgeCopyPosition now = position();  // there is none while the copy is filled again
      return now && now->synced_revision == revision();
    }));
  }

  // The messages that a subscriber receives, up to the one for `last`.
  static std::vector<std::string> messages_until(Connection& subscriber, const std::string& last) {
    std::vector<std::string> messages;
    while (messages.empty() || !messages.back().contains(last)) {
      // While subscribed, messages are mixed with the replies.
      const auto reply = subscriber.execute({"PING"});
      if (!reply) break;
      if (reply->elements.size() == 3 && reply->elements[0].text == "message")
        messages.push_back(reply->elements[2].text);
    }
    return messages;
  }

  SystemClock clock;
  TestRedisServer server;
  Connection redis = server.connect().value();
  ConnectOptions options{.address = server.address()};
  KeyBuilder keys{"test:"};
  EventNotifier committed;
  std::atomic<bool> caught_up = true;
  std::list<Leader> leaders;
};

TEST_F(RedisCopyTest, CopiesPublishedConfigsAndEachChange) {
  publish(kKey, "a: 1\n");
  publish(kOther, "b: 1\n");
  remove(kOther);
  lead();
  wait_for_sync();
  EXPECT_EQ(content(kKey), "a: 1\n");
  EXPECT_EQ(redis.execute({"EXISTS", keys.content_key(kOther), keys.meta_key(kOther)})->integer, 0);
  publish(kKey, "a: 2\n");
  wait_for_sync();
  EXPECT_EQ(content(kKey), "a: 2\n");
  EXPECT_EQ(redis.execute({"HGET", keys.meta_key(kKey), "version"})->text, "2");
  remove(kKey);
  wait_for_sync();
  EXPECT_EQ(redis.execute({"EXISTS", keys.content_key(kKey), keys.meta_key(kKey)})->integer, 0);
}

TEST_F(RedisCopyTest, ContainsSecretConfigsWithoutTheirContent) {
  const auto publish_secret = [&](const std::string& key) {
    auto command = commands.publish(key, "pin: 1234\n");
    command.mutable_publish_configs()->mutable_configs(0)->set_secret(true);
    run_ok(command);
    committed.notify();
  };
  const auto is_hidden = [&](const std::string& key) {
    EXPECT_EQ(redis.execute({"EXISTS", keys.content_key(key)})->integer, 0);
    EXPECT_EQ(redis.execute({"HMGET", keys.meta_key(key), "md5", "sha256", "size"})->elements[0].text, "");
    std::vector<std::string> fields;
    for (const Reply& field : redis.execute({"HKEYS", keys.meta_key(key)})->elements)
      fields.push_back(field.text);
    EXPECT_THAT(fields,
                testing::UnorderedElementsAre("version", "revision", "format", "time", "author", "comment", "secret"));
  };
  publish_secret(kKey);
  lead();
  wait_for_sync();
  is_hidden(kKey);  // a full copy

  publish(kOther, "a: 1\n");
  wait_for_sync();
  EXPECT_EQ(content(kOther), "a: 1\n");
  Connection subscriber = server.connect().value();
  ASSERT_TRUE(subscriber.execute({"SUBSCRIBE", keys.changes_channel()}));
  publish_secret(kOther);  // earlier data is removed
  wait_for_sync();
  is_hidden(kOther);
  EXPECT_THAT(messages_until(subscriber, kOther),
              ElementsAre(fmt::format(R"({{"key":"{}","revision":{},"version":2,"deleted":false,"secret":true}})",
                                      kOther, revision())));

  auto command = commands.publish(kOther, "a: 2\n");
  command.mutable_publish_configs()->mutable_configs(0)->set_secret(false);
  run_ok(command);
  committed.notify();
  wait_for_sync();
  EXPECT_EQ(content(kOther), "a: 2\n");
  EXPECT_EQ(redis.execute({"HEXISTS", keys.meta_key(kOther), "secret"})->integer, 0);
}

TEST_F(RedisCopyTest, IsWrittenOnceWithTwoLeaders) {
  lead(1);
  wait_for_sync();
  lead(2);
  Connection subscriber = server.connect().value();
  ASSERT_TRUE(subscriber.execute({"SUBSCRIBE", keys.changes_channel()}));
  std::vector<std::string> expected;
  for (int i = 0; i < 200; ++i) {
    publish(i % 2 == 0 ? kKey : kOther, "n: " + std::to_string(i) + "\n");
    expected.push_back(fmt::format(R"({{"key":"{}","revision":{},"version":{},"deleted":false}})",
                                   i % 2 == 0 ? kKey : kOther, revision(), i / 2 + 1));
  }
  EXPECT_EQ(messages_until(subscriber, fmt::format("\"revision\":{},", revision())), expected);
  wait_for_sync();
  EXPECT_EQ(content(kKey), "n: 198\n");
  EXPECT_EQ(content(kOther), "n: 199\n");
}

TEST_F(RedisCopyTest, IsFilledByTheNewerOfTwoLeaders) {
  publish(kKey, "a: 1\n");
  const state::ChangeFeed feed(file);
  ASSERT_TRUE(redis.execute({"SET", keys.sync_lock_key(), "7 of another"}));
  const auto older = run_full_sync(redis, keys, feed, std::nullopt, 6, clock, {});
  ASSERT_FALSE(older);
  EXPECT_EQ(older.error().code, Code::conflict);
  EXPECT_EQ(content(kKey), "");
  const auto newer = run_full_sync(redis, keys, feed, std::nullopt, 8, clock, {});
  ASSERT_TRUE(newer) << newer.error().message;
  EXPECT_EQ(content(kKey), "a: 1\n");
  EXPECT_EQ(position(), *newer);
  EXPECT_FALSE(run_full_sync(redis, keys, feed, std::nullopt, 9, clock, {})) << "there is a copy now";
}

TEST_F(RedisCopyTest, IsKeptWhileTheStateIsBehindIt) {
  publish(kKey, "a: 1\n");
  caught_up = false;
  ASSERT_TRUE(redis.execute({"SET", keys.content_key(kKey), "of a leader that knew more"}));
  queue_write_position(redis, keys,
                       {.cluster_id = state::ChangeFeed(file).read_batch({}, {}, {})->cluster_id,
                        .release_id = 50,
                        .release_revision = 50,
                        .synced_revision = 50});
  ASSERT_TRUE(redis.execute_pipeline());
  Leader& leader = lead();
  ASSERT_TRUE(eventually([&] { return HasReason("edge_copy_node_behind").matches(leader.status.snapshot().error); }));
  EXPECT_EQ(content(kKey), "of a leader that knew more");
  caught_up = true;
  wait_for_sync();
  EXPECT_EQ(content(kKey), "a: 1\n") << "of another history, then";
}

TEST_F(RedisCopyTest, KeepsTheCopyOfAnotherCluster) {
  publish(kKey, "a: 1\n");
  queue_write_position(redis, keys,
                       {.cluster_id = "another", .release_id = 1, .release_revision = 1, .synced_revision = 1});
  ASSERT_TRUE(redis.execute_pipeline());
  Leader& leader = lead();
  ASSERT_TRUE(eventually([&] { return !leader.status.snapshot().error.empty(); }));
  EXPECT_THAT(leader.status.snapshot().error, HasReason("edge_copy_of_other_cluster"));
  EXPECT_EQ(redis.execute({"DBSIZE"})->integer, 1);
}

TEST_F(RedisCopyTest, ContinuesFromAnOlderPosition) {
  Leader& leader = lead();
  publish(kKey, "a: 1\n");
  wait_for_sync();
  const EdgeCopyPosition before = *position();
  publish(kKey, "a: 2\n");
  publish(kOther, "b: 1\n");
  wait_for_sync();
  redis.begin_transaction();  // like a replica without the last two
  redis.queue_command({"SET", keys.content_key(kKey), "a: 1\n"});
  redis.queue_command({"DEL", keys.content_key(kOther), keys.meta_key(kOther)});
  queue_write_position(redis, keys, before);
  ASSERT_TRUE(redis.try_commit_transaction().value());
  wait_for_sync();
  EXPECT_EQ(content(kKey), "a: 2\n");
  EXPECT_EQ(content(kOther), "b: 1\n");
  EXPECT_EQ(leader.status.snapshot().rewind_count, 1u);
}

TEST_F(RedisCopyTest, DeletesOnlyItsOwnKeysWithAnyPrefix) {
  keys = KeyBuilder{"a*[b]?\\:"};
  for (const std::string& left :
       {keys.content_key(kOther), keys.meta_key(kOther), keys.prefix + "else", std::string("ax[b]y\\:content:z")})
    ASSERT_TRUE(redis.execute({"SET", left, "left"}));
  publish(kKey, "a: 1\n");
  lead();
  wait_for_sync();
  EXPECT_EQ(redis.execute({"EXISTS", keys.content_key(kOther), keys.meta_key(kOther)})->integer, 0);
  EXPECT_EQ(redis.execute({"EXISTS", keys.content_key(kKey), keys.prefix + "else", "ax[b]y\\:content:z"})->integer, 3);
}

TEST_F(RedisCopyTest, IsCompleteAfterManyPublishes) {
  for (int i = 0; i < 1200; ++i)
    run_ok(commands.publish(fmt::format("prod/shop/default/{}.txt", i), std::string(3000, 'x') + std::to_string(i),
                            "text"));
  lead();
  wait_for_sync();
  EXPECT_EQ(redis.execute({"DBSIZE"})->integer, 2 * 1200 + 1);
  EXPECT_TRUE(content("prod/shop/default/1199.txt").ends_with("x1199"));
}

}  // namespace
}  // namespace cc::redis
