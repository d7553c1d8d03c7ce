#include "server/service/answer_cache.h"

#include <atomic>
#include <future>
#include <thread>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/use_future.hpp>
#include <gmock/gmock.h>

#include "server/service/response_work.h"
#include "server/service/test_node.h"

namespace cc::service {
namespace {

Release release_for_key() {
  Release release;
  release.key_text = "dev/shop/default/a";
  release.etag = "\"7\"";
  return release;
}

AnswerKey key_of_release(const Release& release) {
  return AnswerKey("form").add_source(&release);
}

TEST(AnswerKey, TellsApartTextsThatAreEqualWhenJoined) {
  EXPECT_NE(AnswerKey("a").add("bc"), AnswerKey("ab").add("c"));
  EXPECT_NE(AnswerKey("a").add("").add("b"), AnswerKey("a").add("b").add(""));
  EXPECT_NE(AnswerKey("a").add_sources(AnswerKey("b")).add("c"), AnswerKey("a").add_sources(AnswerKey("b").add("c")));
}

TEST(AnswerKey, GivesVariantsOfAConfigTheirOwnNames) {
  const AnswerKey plain = key_of_release(release_for_key());
  EXPECT_FALSE(plain.has_secrets());
  for (bool Release::* const flag : {static_cast<bool Release::*>(&Release::secret), &Release::shows_values}) {
    Release release = release_for_key();
    release.*flag = true;
    EXPECT_NE(key_of_release(release).name(), plain.name());
    EXPECT_TRUE(AnswerKey("outer").add_sources(key_of_release(release)).has_secrets());
  }
  Release gray = release_for_key();
  gray.etag = "\"7-g5\"";
  EXPECT_NE(key_of_release(gray).name(), plain.name());
}

TEST(AnswerKey, HasAnotherVersionForAnotherContentWithTheSameRevision) {
  Release restored = release_for_key();
  restored.md5 = "other";
  EXPECT_EQ(key_of_release(restored).name(), key_of_release(release_for_key()).name());
  EXPECT_NE(key_of_release(restored), key_of_release(release_for_key()));
}

class AnswerCacheTest : public testing::Test {
 protected:
  static Task<Result<AnswerPtr>> ask(Context& context, std::string maker, AnswerKey key, std::uint64_t work,
                                     MakeAnswer make) {
    co_return co_await shared_answer(context, identity::Owner::of_user(maker), key, work, make);
  }
  AnswerPtr get(const std::string& maker, const AnswerKey& key, std::size_t size = 10) {
    return node
        .run(ask(node.context(), maker, key, 0,
                 [&] {
                   ++made;
                   return MadeAnswer{std::string(size, 'x')};
                 }))
        .value();
  }
  // Counts, and returns after `finish`.
  MakeAnswer slowly() {
    return [this] {
      ++made;
      finished.wait();
      return MadeAnswer{"slow"};
    };
  }
  AnswerCache& cache() { return node.context().answer_cache; }

  std::atomic<int> made = 0;
  std::promise<void> finish;
  std::shared_future<void> finished = finish.get_future();
  TestNode node;
};

TEST_F(AnswerCacheTest, MakesAnAnswerOnceForEachVersion) {
  const AnswerKey first = AnswerKey("a").add_version(1), second = AnswerKey("a").add_version(2);
  EXPECT_EQ(find_answer(node.context(), first), nullptr);
  const AnswerPtr answer = get("ann", first);
  EXPECT_EQ(get("bob", first), answer);
  EXPECT_EQ(find_answer(node.context(), first), answer);
  const std::uint64_t bytes = cache().statistics().bytes;

  EXPECT_EQ(find_answer(node.context(), second), nullptr);
  EXPECT_NE(get("ann", second), answer);
  EXPECT_EQ(made, 2);
  EXPECT_EQ(cache().statistics().bytes, bytes) << "the second version replaces the first";
  EXPECT_EQ(cache().statistics().hits, 2U);
  EXPECT_EQ(cache().statistics().misses, 2U);
}

TEST_F(AnswerCacheTest, KeepsTheErrorOfAnAnswerThatCannotBeMade) {
  const MakeAnswer fails = [&]() -> Result<MadeAnswer> {
    ++made;
    return fail(Code::invalid_argument, "a cycle");
  };
  for (int i = 0; i < 2; ++i)
    EXPECT_EQ(node.run(ask(node.context(), "ann", AnswerKey("a"), 0, fails)).error().message, "a cycle");
  EXPECT_EQ(made, 1);
  EXPECT_EQ(find_answer(node.context(), AnswerKey("a")), nullptr);
}

TEST_F(AnswerCacheTest, RequestsOfAllThreadsWaitForOneMakerAndBlockNoThread) {
  const auto first = node.start(ask(node.context(), "ann", AnswerKey("a"), kLargeResponse, slowly()));
  node.until([&] { return made == 1; });
  const auto second = node.start(ask(node.context(), "bob", AnswerKey("a"), kLargeResponse, slowly()));
  node.settle();

  asio::io_context io;
  const ServiceSettings& settings = node.context();
  const SharedParts& parts = node.context();
  Context other{settings, parts, io, node.view(), node.context().directory};
  auto third = asio::co_spawn(io, ask(other, "cat", AnswerKey("a"), kLargeResponse, slowly()), asio::use_future);
  io.poll();  // returns although the request waits
  EXPECT_FALSE(second->done());
  finish.set_value();
  const AnswerPtr answer = first->value().value();
  io.run();
  EXPECT_EQ(second->value().value(), answer);
  EXPECT_EQ(third.get().value(), answer);
  EXPECT_EQ(made, 1);
}

TEST_F(AnswerCacheTest, AnotherRequestMakesTheAnswerWhenItsMakerFails) {
  const auto first = node.start(ask(node.context(), "ann", AnswerKey("a"), kLargeResponse, [&]() -> MadeAnswer {
    (void)slowly()();
    throw std::bad_alloc();
  }));
  node.until([&] { return made == 1; });
  const auto second = node.start(ask(node.context(), "bob", AnswerKey("a"), kLargeResponse, slowly()));
  node.settle();
  finish.set_value();
  EXPECT_FALSE(first->value());
  EXPECT_EQ(second->value().value()->bytes, "slow");
}

TEST_F(AnswerCacheTest, ARequestInTheQueueOfOneCallerDelaysNoOtherCaller) {
  const auto running = node.start(ask(node.context(), "eve", AnswerKey("other"), kLargeResponse, slowly()));
  node.until([&] { return made == 1; });
  const auto queued = node.start(ask(node.context(), "eve", AnswerKey("a"), kLargeResponse, slowly()));
  node.settle();
  const AnswerPtr answer = get("ann", AnswerKey("a"));
  finish.set_value();
  EXPECT_TRUE(running->value());
  EXPECT_EQ(queued->value().value(), answer);
}

TEST_F(AnswerCacheTest, EndlessRequestsOfOneCallerReplaceOnlyItsOwnAnswers) {
  const std::size_t size = cache().largest() / 4;
  for (int i = 0; i < 8; ++i)
    get("ann", AnswerKey("ann").add(std::to_string(i)), size);
  get("eve", AnswerKey("popular"), size);
  for (int i = 0; i < 200; ++i) {
    get("eve", AnswerKey("eve").add(std::to_string(i)), size);
    ASSERT_NE(find_answer(node.context(), AnswerKey("popular")), nullptr);
    ASSERT_LE(cache().statistics().bytes, cache().statistics().max_bytes);
  }
  EXPECT_GT(cache().statistics().evictions, 150U);
  for (int i = 0; i < 8; ++i)
    EXPECT_NE(find_answer(node.context(), AnswerKey("ann").add(std::to_string(i))), nullptr);
}

TEST_F(AnswerCacheTest, CountsTheKeyAndKeepsNoAnswerThatIsTooLarge) {
  get("ann", AnswerKey(std::string(5000, 'k')));
  const std::uint64_t bytes = cache().statistics().bytes;
  EXPECT_GT(bytes, 5000U);
  EXPECT_EQ(get("ann", AnswerKey("a"), cache().largest())->bytes.size(), cache().largest());
  EXPECT_EQ(cache().statistics().bytes, bytes);
}

TEST_F(AnswerCacheTest, NoticesDroppedAnswersThatClientsStillReceive) {
  std::vector<AnswerPtr> being_sent;
  for (std::uint64_t version = 0; version < 40; ++version)
    being_sent.push_back(get("eve", AnswerKey("a").add_version(version), cache().largest() / 2));
  EXPECT_TRUE(cache().has_too_many_dropped());
  being_sent.clear();
  EXPECT_FALSE(cache().has_too_many_dropped());
}

}  // namespace
}  // namespace cc::service
