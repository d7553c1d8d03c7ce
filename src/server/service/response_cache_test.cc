#include "server/service/response_cache.h"

#include <atomic>
#include <future>
#include <thread>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/use_future.hpp>
#include <gmock/gmock.h>

#include "server/service/response_queue.h"
#include "server/service/test_node.h"

namespace cc::service {
namespace {

Release release_for_key() {
  Release release;
  release.address_text = "dev/shop/default/a";
  release.etag = "\"7\"";
  return release;
}

ResponseCacheKey make_release_key(const Release& release) {
  return ResponseCacheKey("form").add_release(&release);
}

TEST(AnswerKey, TellsApartTextsThatAreEqualWhenJoined) {
  EXPECT_NE(ResponseCacheKey("a").add_parameter("bc"), ResponseCacheKey("ab").add_parameter("c"));
  EXPECT_NE(ResponseCacheKey("a").add_parameter("").add_parameter("b"),
            ResponseCacheKey("a").add_parameter("b").add_parameter(""));
  EXPECT_NE(ResponseCacheKey("a").append_key(ResponseCacheKey("b")).add_parameter("c"),
            ResponseCacheKey("a").append_key(ResponseCacheKey("b").add_parameter("c")));
}

TEST(AnswerKey, GivesVariantsOfAConfigTheirOwnNames) {
  const ResponseCacheKey plain = make_release_key(release_for_key());
  EXPECT_FALSE(plain.has_secrets());
  for (bool Release::* const flag : {static_cast<bool Release::*>(&Release::is_secret), &Release::is_revealed}) {
    Release release = release_for_key();
    release.*flag = true;
    EXPECT_NE(make_release_key(release).request_key(), plain.request_key());
    EXPECT_TRUE(ResponseCacheKey("outer").append_key(make_release_key(release)).has_secrets());
  }
  Release selected = release_for_key();
  selected.etag = "\"7-g5\"";
  EXPECT_NE(make_release_key(selected).request_key(), plain.request_key());
}

TEST(AnswerKey, HasAnotherVersionForAnotherContentWithTheSameRevision) {
  Release restored = release_for_key();
  restored.md5 = "other";
  EXPECT_EQ(make_release_key(restored).request_key(), make_release_key(release_for_key()).request_key());
  EXPECT_NE(make_release_key(restored), make_release_key(release_for_key()));
}

class ResponseCacheTest : public testing::Test {
 protected:
  static Task<Result<CachedResponsePtr>> fetch(ServiceContext& services, std::string owner, ResponseCacheKey key,
                                               std::uint64_t work, ResponseBuilder make) {
    co_return co_await get_or_build_response(services, identity::QuotaOwner::from_user(owner), key, work, make);
  }
  CachedResponsePtr get(const std::string& owner, const ResponseCacheKey& key, std::size_t size = 10) {
    return node
        .run(fetch(node.services(), owner, key, 0,
                   [&] {
                     ++builds;
                     return CachedResponse{std::string(size, 'x')};
                   }))
        .value();
  }
  // Counts, and returns after `finish`.
  ResponseBuilder slowly() {
    return [this] {
      ++builds;
      finished.wait();
      return CachedResponse{"slow"};
    };
  }
  ResponseCache& cache() { return node.services().response_cache; }

  std::atomic<int> builds = 0;
  std::promise<void> finish;
  std::shared_future<void> finished = finish.get_future();
  TestNode node;
};

TEST_F(ResponseCacheTest, MakesAResponseOnceForEachVersion) {
  const ResponseCacheKey first = ResponseCacheKey("a").add_version(1), second = ResponseCacheKey("a").add_version(2);
  EXPECT_EQ(find_cached_response(node.services(), first), nullptr);
  const CachedResponsePtr response = get("ann", first);
  EXPECT_EQ(get("bob", first), response);
  EXPECT_EQ(find_cached_response(node.services(), first), response);
  const std::uint64_t bytes = cache().stats().used_bytes;

  EXPECT_EQ(find_cached_response(node.services(), second), nullptr);
  EXPECT_NE(get("ann", second), response);
  EXPECT_EQ(builds, 2);
  EXPECT_EQ(cache().stats().used_bytes, bytes) << "the second version replaces the first";
  EXPECT_EQ(cache().stats().hits, 2U);
  EXPECT_EQ(cache().stats().misses, 2U);
}

TEST_F(ResponseCacheTest, KeepsTheErrorOfAResponseThatCannotBeMade) {
  const ResponseBuilder fails = [&]() -> Result<CachedResponse> {
    ++builds;
    return fail(Code::invalid_argument, "a cycle");
  };
  for (int i = 0; i < 2; ++i)
    EXPECT_EQ(node.run(fetch(node.services(), "ann", ResponseCacheKey("a"), 0, fails)).error().message, "a cycle");
  EXPECT_EQ(builds, 1);
  EXPECT_EQ(find_cached_response(node.services(), ResponseCacheKey("a")), nullptr);
}

TEST_F(ResponseCacheTest, RequestsOfAllThreadsWaitForOneMakerAndBlockNoThread) {
  const auto first =
      node.start(fetch(node.services(), "ann", ResponseCacheKey("a"), kLargeResponseThresholdBytes, slowly()));
  node.run_until([&] { return builds == 1; });
  const auto second =
      node.start(fetch(node.services(), "bob", ResponseCacheKey("a"), kLargeResponseThresholdBytes, slowly()));
  node.run_until_idle();

  asio::io_context io;
  const ServiceSettings& settings = node.services();
  const SharedDependencies& parts = node.services();
  ServiceContext other{settings, parts, io, node.view(), node.services().user_directory};
  auto third = asio::co_spawn(io, fetch(other, "cat", ResponseCacheKey("a"), kLargeResponseThresholdBytes, slowly()),
                              asio::use_future);
  io.poll();  // returns although the request waits
  EXPECT_FALSE(second->done());
  finish.set_value();
  const CachedResponsePtr response = first->wait_for_result().value();
  io.run();
  EXPECT_EQ(second->wait_for_result().value(), response);
  EXPECT_EQ(third.get().value(), response);
  EXPECT_EQ(builds, 1);
}

TEST_F(ResponseCacheTest, AnotherRequestMakesTheResponseWhenItsMakerFails) {
  const auto first = node.start(
      fetch(node.services(), "ann", ResponseCacheKey("a"), kLargeResponseThresholdBytes, [&]() -> CachedResponse {
        (void)slowly()();
        throw std::bad_alloc();
      }));
  node.run_until([&] { return builds == 1; });
  const auto second =
      node.start(fetch(node.services(), "bob", ResponseCacheKey("a"), kLargeResponseThresholdBytes, slowly()));
  node.run_until_idle();
  finish.set_value();
  EXPECT_FALSE(first->wait_for_result());
  EXPECT_EQ(second->wait_for_result().value()->bytes, "slow");
}

TEST_F(ResponseCacheTest, ARequestInTheQueueOfOneCallerDelaysNoOtherCaller) {
  const auto running =
      node.start(fetch(node.services(), "eve", ResponseCacheKey("other"), kLargeResponseThresholdBytes, slowly()));
  node.run_until([&] { return builds == 1; });
  const auto queued =
      node.start(fetch(node.services(), "eve", ResponseCacheKey("a"), kLargeResponseThresholdBytes, slowly()));
  node.run_until_idle();
  const CachedResponsePtr response = get("ann", ResponseCacheKey("a"));
  finish.set_value();
  EXPECT_TRUE(running->wait_for_result());
  EXPECT_EQ(queued->wait_for_result().value(), response);
}

TEST_F(ResponseCacheTest, EndlessRequestsOfOneCallerReplaceOnlyItsOwnAnswers) {
  const std::size_t size = cache().max_entry_bytes() / 4;
  for (int i = 0; i < 8; ++i)
    get("ann", ResponseCacheKey("ann").add_parameter(std::to_string(i)), size);
  get("eve", ResponseCacheKey("popular"), size);
  for (int i = 0; i < 200; ++i) {
    get("eve", ResponseCacheKey("eve").add_parameter(std::to_string(i)), size);
    ASSERT_NE(find_cached_response(node.services(), ResponseCacheKey("popular")), nullptr);
    ASSERT_LE(cache().stats().used_bytes, cache().stats().max_bytes);
  }
  EXPECT_GT(cache().stats().evictions, 150U);
  for (int i = 0; i < 8; ++i)
    EXPECT_NE(find_cached_response(node.services(), ResponseCacheKey("ann").add_parameter(std::to_string(i))), nullptr);
}

TEST_F(ResponseCacheTest, CountsTheKeyAndKeepsNoAnswerThatIsTooLarge) {
  get("ann", ResponseCacheKey(std::string(5000, 'k')));
  const std::uint64_t bytes = cache().stats().used_bytes;
  EXPECT_GT(bytes, 5000U);
  EXPECT_EQ(get("ann", ResponseCacheKey("a"), cache().max_entry_bytes())->bytes.size(), cache().max_entry_bytes());
  EXPECT_EQ(cache().stats().used_bytes, bytes);
}

TEST_F(ResponseCacheTest, NoticesDroppedAnswersThatClientsStillReceive) {
  std::vector<CachedResponsePtr> being_sent;
  for (std::uint64_t version = 0; version < 40; ++version)
    being_sent.push_back(get("eve", ResponseCacheKey("a").add_version(version), cache().max_entry_bytes() / 2));
  EXPECT_TRUE(cache().is_overcommitted());
  being_sent.clear();
  EXPECT_FALSE(cache().is_overcommitted());
}

}  // namespace
}  // namespace cc::service
